/**
 * Addressing, credentials, framing and raw requests for the sidecar's HTTP API, shared by the client, the sidecar and
 * the command-line tools. Not public API.
 */
@NullMarked
package dev.rafthttp.sidecarclient.internal;

import org.jspecify.annotations.NullMarked;
