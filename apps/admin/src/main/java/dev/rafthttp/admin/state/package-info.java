/** Files that keep changes made through the API. */
@NullMarked
package dev.rafthttp.admin.state;

import org.jspecify.annotations.NullMarked;
