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
 * One member of a MicroRaft group: a Raft node and its transport. Any thread, except MicroRaft's and the transport's own.
 *
 * <pre>{@code
 * MicroRaftMember member = MicroRaftMember.builder(cluster, local, initialMembers).build(stateMachine, operations);
 * member.start();
 * member.node().replicate(operation);
 * }</pre>
 *
 * <p>The transport's peers follow the group's members. To add a member, start it with the group's initial members, and give its
 * endpoint, with URLs, to {@link RaftNode#changeMembership}. The node of a removed member terminates; its ID is not used again.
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
     * Begins to configure a member.
     *
     * @param cluster also the ID of MicroRaft's group
     * @param local this member
     * @param initialMembers those with which the group was founded, all voting. The same for every member, also for one that joins
     *     later and is not among them
     * @throws IllegalArgumentException if an endpoint has no URL
     */
    public static Builder builder(ClusterId cluster, MemberEndpoint local, Collection<MemberEndpoint> initialMembers) {
        initialMembers.forEach(MicroRaftMember::requireUrl);
        requireUrl(local);
        return new Builder(cluster, local, List.copyOf(initialMembers));
    }

    static void requireUrl(MemberEndpoint member) {
        if (member.urls().isEmpty()) {
            throw new IllegalArgumentException("the endpoint of member " + member + " has no URL");
        }
    }

    static void listenAtUrls(MemberEndpoint local, JettyRaftTransport.Builder options) {
        local.urls().stream().map(UrlHost::of).forEach(url -> options.listen(url.name(), url.port()));
    }

    /** The Raft node, which replicates, queries and changes the members. */
    public RaftNode node() {
        return node;
    }

    /** The transport, for its status. */
    public JettyRaftTransport transport() {
        return transport;
    }

    /**
     * Starts the transport and the node, and waits for both, but not for a leader.
     *
     * @throws java.io.UncheckedIOException if the address cannot be bound
     * @throws java.util.concurrent.CompletionException if the node cannot start. The member is then closed
     * @throws IllegalStateException if the member has been started or closed before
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

    /** Closes the transport, and waits until the node has terminated. The member stays in its group. */
    @Override
    public void close() {
        transport.close();
        uploads.close();
        // For a node that was never started, MicroRaft would start a thread that never ends.
        if (node.getStatus() != RaftNodeStatus.INITIAL) {
            try {
                node.terminate().join();
            } catch (RejectedExecutionException e) {
                // A removed member terminates by itself, perhaps just now.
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

    /** The options of a member. Not thread-safe. */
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

        /** Listens at an address, such as {@code 0.0.0.0}. Default: at the host and port of each URL of this member. */
        public Builder listen(String host, int port) {
            listen = options -> options.listen(host, port);
            return this;
        }

        /**
         * Sets options of the transport, such as TLS. The default of {@code remotes} differs from the transport's: while this member
         * knows no leader, it accepts unknown members, because it may have missed their addition.
         */
        public Builder transport(Consumer<JettyRaftTransport.Builder> options) {
            transportOptions = transportOptions.andThen(options);
            return this;
        }

        /**
         * Sets options of MicroRaft, such as its configuration and its store. The member itself sets the group, the endpoints, the
         * restored state, the transport, the state machine, the model factory and the report listener.
         */
        public Builder raft(Consumer<RaftNodeBuilder> options) {
            raftOptions = raftOptions.andThen(options);
            return this;
        }

        /**
         * Keeps large snapshot chunks in a directory of this member's own while they arrive. Default: a temporary directory, which
         * {@link MicroRaftMember#close} deletes.
         */
        public Builder uploadDirectory(Path directory) {
            uploadDirectory = directory;
            return this;
        }

        /** Gets MicroRaft's reports, on its thread. */
        public Builder reportListener(RaftNodeReportListener reports) {
            listener = reports;
            return this;
        }

        /**
         * Continues with what a store has kept. The store must keep the URLs of the members: {@link RaftpbMapping} converts entries
         * and members with them.
         */
        public Builder restoredState(RestoredRaftState state) {
            restored = state;
            return this;
        }

        /**
         * Makes the member. Nothing runs before {@link #start}.
         *
         * @throws IllegalArgumentException if an option is invalid
         * @throws UncheckedIOException if the directory for uploads cannot be made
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
            RaftNodeBuilder node = RaftNode.newBuilder();
            raftOptions.accept(node);
            return restored == null
                    ? node.setLocalEndpoint(local).setInitialGroupMembers(initialMembers)
                    : node.setRestoredState(restored);
        }
    }

    /** Makes each target a peer first: a member asks others for the chunks of a snapshot before it has installed their addition. */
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
