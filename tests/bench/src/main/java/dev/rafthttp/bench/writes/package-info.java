/** Benchmarks writes to replicated stores over different transports. */
@NullMarked
package dev.rafthttp.bench.writes;

import org.jspecify.annotations.NullMarked;
