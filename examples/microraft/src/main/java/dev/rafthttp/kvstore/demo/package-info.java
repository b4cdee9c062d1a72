/** The {@code kvstore demo} command, which demonstrates leader failover in a single-process cluster. */
@NullMarked
package dev.rafthttp.kvstore.demo;

import org.jspecify.annotations.NullMarked;
