/**
 * The Java client for the rafthttp sidecar. Start with {@link dev.rafthttp.sidecarclient.SidecarClient}.
 *
 * <p>The sidecar forwards the node's messages to its peers, so the node needs no in-process transport.
 */
@NullMarked
package dev.rafthttp.sidecarclient;

import org.jspecify.annotations.NullMarked;
