/**
 * Runs MicroRaft on this transport by mapping its messages to raftpb.
 *
 * <p>{@link dev.rafthttp.microraft.MicroRaftMember} combines a Raft node with a transport whose peers track the group
 * membership. {@link dev.rafthttp.microraft.MicroRaftGroups} hosts many groups on one transport. Both run on the
 * library or behind a sidecar, and need a {@link dev.rafthttp.microraft.ReplicaStorage} for each replica.
 *
 * <p>To build the Raft node yourself, manage the peers and combine a {@link
 * dev.rafthttp.microraft.RaftpbMapping}, a {@link dev.rafthttp.microraft.MicroRaftCallback} for receiving, and a {@link
 * dev.rafthttp.microraft.MicroRaftTransport} for sending.
 */
@NullMarked
package dev.rafthttp.microraft;

import org.jspecify.annotations.NullMarked;
