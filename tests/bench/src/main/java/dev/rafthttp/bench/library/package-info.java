/** Runs MicroRaft over rafthttp and over gRPC to compare write performance. */
@NullMarked
package dev.rafthttp.bench.library;

import org.jspecify.annotations.NullMarked;
