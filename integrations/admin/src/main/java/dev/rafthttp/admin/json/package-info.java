/** JSON and text formats for messages and API documents. */
@NullMarked
package dev.rafthttp.admin.json;

import org.jspecify.annotations.NullMarked;
