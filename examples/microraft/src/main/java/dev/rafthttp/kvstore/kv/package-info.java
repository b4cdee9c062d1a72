/** The key-value store: members, the replicated map, the HTTP server, and a single-process cluster. */
@NullMarked
package dev.rafthttp.kvstore.kv;

import org.jspecify.annotations.NullMarked;
