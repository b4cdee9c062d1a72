/** {@code kvstore demo}: a cluster in one process, whose leader is killed and comes back. */
@NullMarked
package dev.rafthttp.kvstore.demo;

import org.jspecify.annotations.NullMarked;
