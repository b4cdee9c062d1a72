/** The key-value store: its members, their replicated map, the HTTP server for keys, and a cluster in one process. */
@NullMarked
package dev.rafthttp.kvstore.kv;

import org.jspecify.annotations.NullMarked;
