/** Member storage, backed by SQLite or by memory. */
@NullMarked
package dev.rafthttp.kvstore.store;

import org.jspecify.annotations.NullMarked;
