/** Measures how long a cluster of separate processes takes to replace its leader. */
@NullMarked
package dev.rafthttp.bench.failover;

import org.jspecify.annotations.NullMarked;
