/** Persistence for changes made through the API, and directory locking. */
@NullMarked
package dev.rafthttp.admin.state;

import org.jspecify.annotations.NullMarked;
