package dev.rafthttp.microraft;

import dev.rafthttp.ClusterId;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.transport.JettyRaftTransport;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.RaftNodeStatus;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.report.RaftNodeReportListener;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member of a MicroRaft group, consisting of a Raft node and its transport. Thread-safe, but must not be called on
 * MicroRaft or transport threads.
 *
 * <pre>{@code
 * MicroRaftMember member = MicroRaftMember.builder(cluster, local, initialMembers).build(stateMachine, operations);
 * member.start();
 * member.node().replicate(operation);
 * }</pre>
 *
 * <p>The transport's peers track the group membership. To add a member, start it with the group's initial members and
 * pass its endpoint, including URLs, to {@link RaftNode#changeMembership}. A removed member's node terminates, and its
 * ID must not be reused.
 */
public final class MicroRaftMember implements AutoCloseable {
    private final JettyRaftTransport transport;
    private final RaftNode node;
    private final ChunkReceiver uploads;

    private MicroRaftMember(JettyRaftTransport transport, RaftNode node, ChunkReceiver uploads) {
        this.uploads = uploads;
        this.transport = transport;
        this.node = node;
    }

    /**
     * Returns a builder for a member.
     *
     * @param cluster the cluster ID, also used as MicroRaft's group ID
     * @param local the local member
     * @param initialMembers the founding voters of the group; must be the same on every member, including those that
     *     join later
     * @throws IllegalArgumentException if an endpoint has no URL
     */
    public static Builder builder(ClusterId cluster, MemberEndpoint local, Collection<MemberEndpoint> initialMembers) {
        initialMembers.forEach(MicroRaftMember::requireUrl);
        requireUrl(local);
        return new Builder(cluster, local, List.copyOf(initialMembers));
    }

    static void requireUrl(MemberEndpoint member) {
        if (member.urls().isEmpty()) {
            throw new IllegalArgumentException("missing endpoint URL for member " + member);
        }
    }

    static void listenAtUrls(MemberEndpoint local, JettyRaftTransport.Builder options) {
        local.urls().stream().map(UrlHost::of).forEach(url -> options.listen(url.name(), url.port()));
    }

    /** Returns the Raft node, for replication, queries and membership changes. */
    public RaftNode node() {
        return node;
    }

    /** Returns the transport, for reading its status. */
    public JettyRaftTransport transport() {
        return transport;
    }

    /**
     * Starts the transport and the node. Blocks until both have started, but does not wait for a leader.
     *
     * @throws java.io.UncheckedIOException if the address cannot be bound
     * @throws java.util.concurrent.CompletionException if the node fails to start, in which case the member is closed
     * @throws IllegalStateException if the member was already started or closed
     */
    public void start() {
        transport.start();
        try {
            node.start().join();
        } catch (RuntimeException e) {
            transport.close();
            uploads.close();
            throw e;
        }
    }

    /** Closes the transport and waits for the node to terminate. The group membership is unchanged. */
    @Override
    public void close() {
        transport.close();
        uploads.close();
        // Terminating a node that was never started would leak a MicroRaft thread.
        if (node.getStatus() != RaftNodeStatus.INITIAL) {
            try {
                node.terminate().join();
            } catch (RejectedExecutionException e) {
                // A removed member terminates itself, which may race with this call.
                if (node.getStatus() != RaftNodeStatus.TERMINATED) {
                    throw e;
                }
            }
        }
    }

    @Override
    public String toString() {
        return "member " + node.getLocalEndpoint() + ", " + node.getStatus();
    }

    /** A builder for {@link MicroRaftMember}. Not thread-safe. */
    public static final class Builder {
        private final ClusterId cluster;
        private final MemberEndpoint local;
        private final List<RaftEndpoint> initialMembers;
        private Consumer<JettyRaftTransport.Builder> listen;
        private Consumer<JettyRaftTransport.Builder> transportOptions = options -> {};
        private Consumer<RaftNodeBuilder> raftOptions = options -> {};
        private RaftNodeReportListener listener = report -> {};
        private @Nullable RestoredRaftState restored;
        private @Nullable Path uploadDirectory;

        private Builder(ClusterId cluster, MemberEndpoint local, List<RaftEndpoint> initialMembers) {
            this.cluster = cluster;
            this.local = local;
            this.initialMembers = initialMembers;
            listen = options -> listenAtUrls(local, options);
        }

        /** Sets the listen address, such as {@code 0.0.0.0}. Defaults to the host and port of each local URL. */
        public Builder listen(String host, int port) {
            listen = options -> options.listen(host, port);
            return this;
        }

        /**
         * Customizes the transport, for example to enable TLS. By default, the remote policy accepts unknown members
         * only while no leader is known. This allows the local member to hear from members that joined while it was
         * offline.
         */
        public Builder transport(Consumer<JettyRaftTransport.Builder> options) {
            transportOptions = transportOptions.andThen(options);
            return this;
        }

        /**
         * Customizes the MicroRaft node, for example its configuration and store. The group ID, endpoints, restored
         * state, transport, state machine, model factory and report listener are set automatically by this builder.
         */
        public Builder raft(Consumer<RaftNodeBuilder> options) {
            raftOptions = raftOptions.andThen(options);
            return this;
        }

        /**
         * Sets the directory for large incoming snapshot chunks. The directory must not be shared with other members.
         * Defaults to a temporary directory that {@link MicroRaftMember#close} deletes.
         */
        public Builder uploadDirectory(Path directory) {
            uploadDirectory = directory;
            return this;
        }

        /** Sets the listener for MicroRaft's node reports. It is called on MicroRaft's thread. */
        public Builder reportListener(RaftNodeReportListener reports) {
            listener = reports;
            return this;
        }

        /**
         * Sets the state restored from a store. The store must preserve the member URLs. Entries and member lists that
         * are serialized with {@link RaftpbMapping} include the URLs.
         */
        public Builder restoredState(RestoredRaftState state) {
            restored = state;
            return this;
        }

        /**
         * Builds the member without starting it.
         *
         * @throws IllegalArgumentException if an option is invalid
         * @throws UncheckedIOException if the upload directory cannot be created
         */
        public MicroRaftMember build(StateMachine stateMachine, OperationCodec operations) {
            ChunkReceiver uploads = new ChunkReceiver(uploadDirectory);
            try {
                return build(stateMachine, operations, uploads);
            } catch (RuntimeException e) {
                uploads.close();
                throw e;
            }
        }

        private MicroRaftMember build(StateMachine stateMachine, OperationCodec operations, ChunkReceiver uploads) {
            RaftModelFactory models = new DefaultRaftModelFactory();
            RaftpbMapping mapping = new RaftpbMapping(cluster, models, operations);
            GroupPeers peers = new GroupPeers(local);
            MicroRaftCallback callback = new MicroRaftCallback(local.id(), mapping, removed -> {}, peers::isRemoved);
            JettyRaftTransport.Builder options = JettyRaftTransport.builder(local.id(), cluster)
                    .advertisedUrls(local.urls())
                    .snapshotReceiver(uploads)
                    .remotePolicy((id, urls) -> peers.admits(id));
            listen.andThen(transportOptions).accept(options);
            JettyRaftTransport transport = options.build(callback);
            try {
                peers.begin(initialMembers, transport);
                RaftNodeReportListener reports = listener;
                RaftNode node = newNode()
                        .setGroupId(cluster)
                        .setModelFactory(models)
                        .setStateMachine(stateMachine)
                        .setTransport(
                                new Sender(new MicroRaftTransport(mapping, transport), to -> peers.add(to, transport)))
                        .setRaftNodeReportListener(report -> {
                            peers.follow(report, transport);
                            reports.accept(report);
                        })
                        .build();
                callback.attach(node);
                return new MicroRaftMember(transport, node, uploads);
            } catch (RuntimeException e) {
                transport.close();
                throw e;
            }
        }

        private RaftNodeBuilder newNode() {
            RaftNodeBuilder node =
                    RaftNode.newBuilder().setExecutor(NodeExecutor.withOwnThread("microraft-" + local.id()));
            raftOptions.accept(node);
            return restored == null
                    ? node.setLocalEndpoint(local).setInitialGroupMembers(initialMembers)
                    : node.setRestoredState(restored);
        }
    }

    /**
     * A transport that adds each recipient as a peer before sending to it. This is needed because a lagging member may
     * request snapshot chunks from members that are not yet its peers.
     */
    private record Sender(Transport transport, Consumer<RaftEndpoint> addPeer) implements Transport {
        @Override
        public void send(RaftEndpoint target, RaftMessage message) {
            addPeer.accept(target);
            transport.send(target, message);
        }

        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return transport.isReachable(endpoint);
        }
    }
}
