/** What carries messages from one member to another: this transport, gRPC, bare TCP, or two sidecars. */
@NullMarked
package dev.rafthttp.bench.link;

import org.jspecify.annotations.NullMarked;
