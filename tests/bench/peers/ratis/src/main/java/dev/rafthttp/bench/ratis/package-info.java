/** Runs Apache Ratis for comparison. */
@NullMarked
package dev.rafthttp.bench.ratis;

import org.jspecify.annotations.NullMarked;
