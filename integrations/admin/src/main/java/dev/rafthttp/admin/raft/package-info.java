/** Infers the leader, term, commit index, lag and elections from the messages that pass through a sidecar or relay. */
@NullMarked
package dev.rafthttp.admin.raft;

import org.jspecify.annotations.NullMarked;
