/** Message generators and load patterns for the benchmarks. */
@NullMarked
package dev.rafthttp.bench.load;

import org.jspecify.annotations.NullMarked;
