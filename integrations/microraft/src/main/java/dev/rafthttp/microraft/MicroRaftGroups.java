package dev.rafthttp.microraft;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.transport.JettyRaftTransport;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A member that hosts replicas of many MicroRaft groups on one transport and a few shared threads. Thread-safe.
 *
 * <pre>{@code
 * MicroRaftGroups groups = MicroRaftGroups.builder(cluster, local, members).build(operations);
 * groups.start();
 * RaftNode node = groups.add(7, RaftNode.newBuilder()
 *         .setLocalEndpoint(local).setInitialGroupMembers(replicas).setStateMachine(stateMachine)).join();
 * }</pre>
 *
 * <p>Members outlive groups, so peers are independent of group membership; manage them through the {@link #transport}.
 * The endpoints within a group are {@link MemberEndpoint}s with replica IDs, and need no URLs.
 */
public final class MicroRaftGroups implements AutoCloseable {
    private final Map<Long, GroupReplica> replicas = new ConcurrentHashMap<>();
    private final UnknownGroupHandler unknownGroups;
    private final ChunkReceiver uploads;
    private final JettyRaftTransport transport;
    private final GroupReplica.Host host;
    private final List<ScheduledExecutorService> threads;

    /** Guarded by this. The same lock serializes starting and terminating nodes. */
    private boolean isClosed;

    /** Decides whether to create a local replica for an unknown group. */
    @FunctionalInterface
    public interface UnknownGroupHandler {
        /**
         * Handles a message for an unknown group. If the handler {@linkplain MicroRaftGroups#add adds} the group, the
         * new replica receives the message. Otherwise the message is dropped and MicroRaft retries it. Calls are
         * serialized, run on transport threads, and must not block.
         *
         * <p>Messages may also arrive for removed replicas. Never recreate such a replica without its store, because it
         * would lose its votes and its log.
         *
         * @param envelope the received envelope; its message's {@code to} is the replica ID that the sender expects
         */
        void handle(MicroRaftGroups groups, Envelope envelope);
    }

    private MicroRaftGroups(Builder builder, OperationCodec operations, ChunkReceiver uploads) {
        this.uploads = uploads;
        unknownGroups = builder.unknownGroups;
        MemberId id = builder.local.id();
        Receiver receiver = new Receiver();
        JettyRaftTransport.Builder options = JettyRaftTransport.builder(id, builder.cluster)
                .advertisedUrls(builder.local.urls())
                .groups(true)
                .snapshotReceiver(uploads);
        builder.listen.andThen(builder.transportOptions).accept(options);
        transport = options.build(receiver);
        host = new GroupReplica.Host(id, transport, operations, builder.memberOf);
        threads = IntStream.range(0, builder.threads)
                .mapToObj(i -> Executors.newSingleThreadScheduledExecutor(
                        task -> new Thread(task, "microraft-" + id + "-" + i)))
                .toList();
    }

    /**
     * Returns a builder for a member.
     *
     * @param local the local member
     * @param members the initial peers, which may include the local member
     * @throws IllegalArgumentException if an endpoint has no URL
     */
    public static Builder builder(ClusterId cluster, MemberEndpoint local, Collection<MemberEndpoint> members) {
        members.forEach(MicroRaftMember::requireUrl);
        MicroRaftMember.requireUrl(local);
        return new Builder(cluster, local, List.copyOf(members));
    }

    /** Returns the transport, for managing peers and reading its status. */
    public JettyRaftTransport transport() {
        return transport;
    }

    /**
     * Starts the transport. Add all restored groups before calling this method; otherwise, messages for those groups
     * are passed to the unknown group handler.
     *
     * @throws java.io.UncheckedIOException if the address cannot be bound
     * @throws IllegalStateException if the member was already started or closed
     */
    public void start() {
        transport.start();
    }

    /**
     * Creates and starts the local replica of a group, without blocking. The replica is removed when it terminates.
     *
     * @param group the unsigned, nonzero group ID
     * @param node a builder with the state machine and either the endpoints or the restored state. This method sets the
     *     group ID, transport, executor and model factory
     * @return a future that completes on the node's thread once the node has started
     * @throws IllegalArgumentException if the group is 0, or the local endpoint belongs to another member
     * @throws IllegalStateException if the group already has a local replica, or the member is closed
     */
    public synchronized CompletableFuture<RaftNode> add(long group, RaftNodeBuilder node) {
        if (group == Envelope.NO_GROUP) {
            throw new IllegalArgumentException("group ID 0 is reserved for ungrouped messages");
        }
        if (isClosed || replicas.containsKey(group)) {
            throw new IllegalStateException("cannot add group " + Long.toUnsignedString(group) + ": member " + host.id()
                    + (isClosed ? " is closed" : " already hosts a replica of this group"));
        }
        ScheduledExecutorService thread = threads.get(Math.floorMod(Long.hashCode(group), threads.size()));
        GroupReplica replica = new GroupReplica(host, group, node, thread, ended -> replicas.remove(group, ended));
        replicas.put(group, replica);
        return replica.node()
                .start()
                .whenComplete((started, failure) -> {
                    if (failure != null) {
                        replicas.remove(group, replica);
                    }
                })
                .thenApply(started -> replica.node());
    }

    /**
     * Terminates the local replica of a group, if any, without blocking or changing the group's membership. MicroRaft
     * does not notify a removed follower, so call this method after removing the replica from its group.
     *
     * @return a future that completes on the node's thread once the node has terminated
     */
    public synchronized CompletableFuture<Void> remove(long group) {
        GroupReplica replica = replicas.remove(group);
        return replica == null
                ? CompletableFuture.completedFuture(null)
                : replica.node().terminate().thenAccept(terminated -> {});
    }

    /**
     * Returns a group's local Raft node, if any. Use the node to replicate operations, run queries and change the
     * membership.
     */
    public Optional<RaftNode> node(long group) {
        return Optional.ofNullable(replicas.get(group)).map(GroupReplica::node);
    }

    /** Returns the IDs of the groups that currently have a local replica. */
    public Set<Long> groups() {
        return Set.copyOf(replicas.keySet());
    }

    /**
     * Closes the transport and waits for all nodes to terminate. Must not be called on a MicroRaft or transport thread.
     */
    @Override
    public void close() {
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
        }
        transport.close();
        uploads.close();
        try {
            CompletableFuture.allOf(groups().stream().map(this::remove).toArray(CompletableFuture<?>[]::new))
                    .join();
        } finally {
            // Run the shutdown as a task on each thread, so that recently removed nodes finish terminating first.
            // Pending timers are discarded.
            threads.forEach(thread ->
                    CompletableFuture.runAsync(thread::shutdownNow, thread).join());
        }
    }

    @Override
    public String toString() {
        return "member " + host.id() + " with " + replicas.size() + " groups";
    }

    private synchronized @Nullable GroupReplica handleUnknownGroup(Envelope envelope) {
        if (!isClosed && !replicas.containsKey(envelope.group())) {
            unknownGroups.handle(this, envelope);
        }
        return replicas.get(envelope.group());
    }

    /**
     * Dispatches received messages to replicas. Ignores notifications about unreachable members and snapshot results,
     * because MicroRaft retries on its own.
     */
    private final class Receiver implements RaftCallback {
        @Override
        public CompletionStage<Void> process(Envelope envelope) throws IOException {
            check(envelope);
            GroupReplica replica = replicas.get(envelope.group());
            if (replica == null) {
                replica = handleUnknownGroup(envelope);
            }
            if (replica != null) {
                replica.process(envelope);
            }
            return ACCEPTED;
        }

        /**
         * Verifies that the sending replica belongs to the sending member. The transport only authenticates members.
         */
        private void check(Envelope envelope) throws IOException {
            if (envelope.group() == Envelope.NO_GROUP) {
                throw withoutGroup(envelope.message());
            }
            long from = envelope.message().getFrom();
            MemberId owner = host.memberOf().apply(from);
            if (!owner.equals(envelope.peer())) {
                throw new IOException("member " + envelope.peer() + " sent a message as replica "
                        + Long.toHexString(from) + " of group " + Long.toUnsignedString(envelope.group())
                        + ", but that replica belongs to member " + owner);
            }
        }

        private IOException withoutGroup(Message message) {
            return new IOException("member " + Long.toHexString(message.getFrom()) + " sent " + message.getType()
                    + " without a group ID, but member " + host.id() + " requires one");
        }
    }

    /** A builder for {@link MicroRaftGroups}. Not thread-safe. */
    public static final class Builder {
        private final ClusterId cluster;
        private final MemberEndpoint local;
        private final List<MemberEndpoint> members;
        private Consumer<JettyRaftTransport.Builder> listen;
        private Consumer<JettyRaftTransport.Builder> transportOptions = options -> {};
        private LongFunction<MemberId> memberOf = MemberId::new;
        private UnknownGroupHandler unknownGroups = (groups, envelope) -> {};
        private int threads = Runtime.getRuntime().availableProcessors();
        private @Nullable Path uploadDirectory;

        private Builder(ClusterId cluster, MemberEndpoint local, List<MemberEndpoint> members) {
            this.cluster = cluster;
            this.local = local;
            this.members = members;
            listen = options -> MicroRaftMember.listenAtUrls(local, options);
        }

        /** Sets the listen address, such as {@code 0.0.0.0}. Defaults to the host and port of each local URL. */
        public Builder listen(String host, int port) {
            listen = options -> options.listen(host, port);
            return this;
        }

        /** Customizes the transport, for example to enable TLS. */
        public Builder transport(Consumer<JettyRaftTransport.Builder> options) {
            transportOptions = transportOptions.andThen(options);
            return this;
        }

        /**
         * Sets the function that maps a replica ID to the member that hosts the replica. The function is called for
         * each message, from any thread. By default, a replica's ID is the same as its member's ID.
         *
         * <p>A replica that is removed and created again needs a new ID. One way to generate such IDs is to combine the
         * member ID with a counter.
         */
        public Builder memberOfReplica(LongFunction<MemberId> placement) {
            memberOf = placement;
            return this;
        }

        /** Sets the handler for messages to groups without a local replica. By default, such messages are dropped. */
        public Builder unknownGroups(UnknownGroupHandler handler) {
            unknownGroups = handler;
            return this;
        }

        /**
         * Sets the number of threads that run the nodes. Each group is pinned to one thread, so a blocking store or
         * state machine delays the other groups on that thread. Defaults to the number of processors.
         *
         * @throws IllegalArgumentException if {@code count} is less than 1
         */
        public Builder threads(int count) {
            if (count < 1) {
                throw new IllegalArgumentException("thread count must be positive: " + count);
            }
            threads = count;
            return this;
        }

        /** Sets the directory for incoming snapshot chunks. See {@link MicroRaftMember.Builder#uploadDirectory}. */
        public Builder uploadDirectory(Path directory) {
            uploadDirectory = directory;
            return this;
        }

        /**
         * Builds a member with no groups.
         *
         * @param operations the codec for the operations and snapshot chunks of all groups
         * @throws IllegalArgumentException if an option is invalid
         * @throws java.io.UncheckedIOException if the upload directory cannot be created
         */
        public MicroRaftGroups build(OperationCodec operations) {
            ChunkReceiver uploads = new ChunkReceiver(uploadDirectory);
            MicroRaftGroups groups = null;
            try {
                groups = new MicroRaftGroups(this, operations, uploads);
                for (MemberEndpoint member : members) {
                    if (!member.equals(local)) {
                        groups.transport.addPeer(member.id(), member.urls());
                    }
                }
                return groups;
            } catch (RuntimeException e) {
                if (groups != null) {
                    groups.close();
                }
                uploads.close();
                throw e;
            }
        }
    }
}
