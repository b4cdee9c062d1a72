/** Replicated stores that are written to, each with another transport between its members. */
@NullMarked
package dev.rafthttp.bench.writes;

import org.jspecify.annotations.NullMarked;
