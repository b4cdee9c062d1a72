/** Runs MicroRaft on the shipped store, over rafthttp and over gRPC, to measure its write performance. */
@NullMarked
package dev.rafthttp.bench.library;

import org.jspecify.annotations.NullMarked;
