/** Connections to a sidecar, for this client and the project's commands. Not API. */
@NullMarked
package dev.rafthttp.sidecarclient.internal;

import org.jspecify.annotations.NullMarked;
