/** Writes the benchmark page and its charts. */
@NullMarked
package dev.rafthttp.bench.report;

import org.jspecify.annotations.NullMarked;
