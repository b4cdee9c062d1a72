/** Detects the failures of a peer, logs them, and reports them to Raft. */
@NullMarked
package dev.rafthttp.internal.health;

import org.jspecify.annotations.NullMarked;
