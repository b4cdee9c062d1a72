/** Opens a member's data directory, and migrates the SQLite database of version 0.1. A new project needs none of it. */
@NullMarked
package dev.rafthttp.kvstore.store;

import org.jspecify.annotations.NullMarked;
