/** Runs several programs in the same scenario, and makes the table of their numbers. */
@NullMarked
package dev.rafthttp.bench.compare;

import org.jspecify.annotations.NullMarked;
