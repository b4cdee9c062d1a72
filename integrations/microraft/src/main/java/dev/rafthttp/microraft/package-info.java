/**
 * Runs MicroRaft on this transport by mapping its messages to raftpb.
 *
 * <p>{@link dev.rafthttp.microraft.MicroRaftMember} combines a Raft node with a transport whose peers track the group
 * membership. {@link dev.rafthttp.microraft.MicroRaftGroups} hosts many groups on one transport. Both run on the
 * library or behind a sidecar, and need a {@link dev.rafthttp.microraft.ReplicaStorage} for each replica.
 */
@NullMarked
package dev.rafthttp.microraft;

import org.jspecify.annotations.NullMarked;
