/** {@code rafthttp sidecar}: provides the transport for one Raft node written in any language. */
@NullMarked
package dev.rafthttp.sidecar;

import org.jspecify.annotations.NullMarked;
