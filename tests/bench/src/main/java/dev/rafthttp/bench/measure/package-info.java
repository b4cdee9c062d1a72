/** Measures CPU time, context switches and memory, and formats result lines. */
@NullMarked
package dev.rafthttp.bench.measure;

import org.jspecify.annotations.NullMarked;
