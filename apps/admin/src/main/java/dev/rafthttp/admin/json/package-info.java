/** Writes messages and documents as JSON, and messages as lines of text. */
@NullMarked
package dev.rafthttp.admin.json;

import org.jspecify.annotations.NullMarked;
