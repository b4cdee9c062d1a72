/** The transports under test: rafthttp, gRPC, and a pair of sidecars. */
@NullMarked
package dev.rafthttp.bench.link;

import org.jspecify.annotations.NullMarked;
