/** {@code rafthttp sidecar}: the transport of one Raft node, which may be written in any language. */
@NullMarked
package dev.rafthttp.sidecar;

import org.jspecify.annotations.NullMarked;
