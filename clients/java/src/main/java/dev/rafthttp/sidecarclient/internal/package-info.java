/**
 * Both ends of the sidecar's HTTP API: its addresses, credentials and framing, and raw requests. A node needs only
 * {@code SidecarClient}; this package is for tools, and for nodes that receive callbacks.
 */
@NullMarked
package dev.rafthttp.sidecarclient.internal;

import org.jspecify.annotations.NullMarked;
