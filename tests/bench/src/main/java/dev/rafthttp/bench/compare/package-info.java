/** Runs several programs through the same scenarios and tabulates the results. */
@NullMarked
package dev.rafthttp.bench.compare;

import org.jspecify.annotations.NullMarked;
