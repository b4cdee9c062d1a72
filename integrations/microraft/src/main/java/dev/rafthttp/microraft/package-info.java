/**
 * Runs MicroRaft on this transport. MicroRaft's messages are sent as raftpb's.
 *
 * <p>{@link dev.rafthttp.microraft.MicroRaftMember} is a Raft node with its transport, whose peers follow the group's members.
 * {@link dev.rafthttp.microraft.MicroRaftGroups} has the nodes of many groups on one transport.
 *
 * <p>A node that sends in another way, such as through a sidecar, uses the parts and sets the peers itself: it has one {@link
 * dev.rafthttp.microraft.RaftpbMapping}, receives with a {@link dev.rafthttp.microraft.MicroRaftCallback}, and gives MicroRaft a
 * {@link dev.rafthttp.microraft.MicroRaftTransport}.
 */
@NullMarked
package dev.rafthttp.microraft;

import org.jspecify.annotations.NullMarked;
