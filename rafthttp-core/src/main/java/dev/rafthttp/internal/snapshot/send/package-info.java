/** Sends snapshots to a peer, within a rate limit. */
@NullMarked
package dev.rafthttp.internal.snapshot.send;

import org.jspecify.annotations.NullMarked;
