/** The node's side of a connection to a sidecar. Not API; {@code rafthttp attach} uses it too. */
@NullMarked
package dev.rafthttp.sidecarclient.internal;

import org.jspecify.annotations.NullMarked;
