/** The transports under test: rafthttp, gRPC, plain TCP, and a pair of sidecars. */
@NullMarked
package dev.rafthttp.bench.link;

import org.jspecify.annotations.NullMarked;
