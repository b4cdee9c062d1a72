/** The sidecar's peers: those of its options, until the node replaces them. */
@NullMarked
package dev.rafthttp.sidecar.peers;

import org.jspecify.annotations.NullMarked;
