/** Measures CPU time, context switches and heap, and prints the numbers of a run in one line. */
@NullMarked
package dev.rafthttp.bench.measure;

import org.jspecify.annotations.NullMarked;
