/**
 * Connects MicroRaft to a {@link dev.rafthttp.RaftTransport}. MicroRaft's messages are sent as raftpb's.
 *
 * <p>A member has one {@link dev.rafthttp.microraft.RaftpbMapping}. The transport gets a {@link
 * dev.rafthttp.microraft.MicroRaftCallback}, and MicroRaft gets a {@link dev.rafthttp.microraft.MicroRaftTransport}:
 *
 * <pre>{@code
 * RaftModelFactory models = new DefaultRaftModelFactory();
 * RaftpbMapping mapping = new RaftpbMapping(groupId, models, operations);
 * MicroRaftCallback callback = new MicroRaftCallback(member, mapping, removed -> stop());
 * RaftTransport transport = JettyRaftTransport.builder(config, callback).listen(host, port).build();
 * RaftNode node = RaftNode.newBuilder()
 *         .setGroupId(groupId)
 *         .setModelFactory(models)
 *         .setLocalEndpoint(new MemberEndpoint(member))
 *         .setInitialGroupMembers(List.of(new MemberEndpoint(member), new MemberEndpoint(other)))
 *         .setTransport(new MicroRaftTransport(mapping, transport))
 *         .setStateMachine(stateMachine)
 *         .build();
 * callback.attach(node);
 * transport.addPeer(other, urls);
 * transport.start();
 * node.start();
 * }</pre>
 *
 * <p>The caller closes the transport and terminates the node, in either order.
 */
@NullMarked
package dev.rafthttp.microraft;

import org.jspecify.annotations.NullMarked;
