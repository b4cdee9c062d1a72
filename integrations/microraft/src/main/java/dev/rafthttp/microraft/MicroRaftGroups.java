package dev.rafthttp.microraft;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.microraft.internal.node.ManagedNode;
import dev.rafthttp.microraft.internal.node.NodeFailure;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.transport.JettyRaftTransport;
import io.microraft.Ordered;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A member that hosts replicas of many MicroRaft groups on one transport or {@linkplain Builder#sidecar(URI) sidecar}
 * and a shared pool of threads. Thread-safe.
 *
 * <pre>{@code
 * MicroRaftGroups groups = MicroRaftGroups.builder(cluster, local, members).build(operations);
 * groups.add(7, store.storage(), raft -> raft
 *         .setLocalEndpoint(local).setInitialGroupMembers(replicas).setStateMachine(stateMachine)).join();
 * groups.start();
 * groups.replicate(7, operation, Duration.ofSeconds(5));
 * }</pre>
 *
 * <p>Members outlive groups, so peers are independent of group membership; see {@link #addPeer}. The
 * endpoints within a group are {@link MemberEndpoint}s with replica IDs, and need no URLs.
 */
public final class MicroRaftGroups implements AutoCloseable {
    private final Map<Long, Replica> replicas = new ConcurrentHashMap<>();

    /** The replicas whose node has not terminated yet, including those that are being removed. */
    private final Set<Replica> running = ConcurrentHashMap.newKeySet();

    private final Set<MemberId> removedMembers = ConcurrentHashMap.newKeySet();

    /** The groups whose stored state is being read. */
    private final Set<Long> opening = ConcurrentHashMap.newKeySet();

    /** Null if the application has no handler. */
    private final @Nullable UnknownGroups unknownGroups;

    private final LongConsumer onGroupFailure;
    private final Host host;
    private final ManagedLink link;

    /** Serializes starting and terminating nodes. It is never held while the application or the store is called. */
    private final Object lifecycle = new Object();

    /** Whether the member has been closed or has failed. Written with {@link #lifecycle} held. */
    private volatile boolean isClosed;

    /** Decides whether to create a local replica for an unknown group. */
    @FunctionalInterface
    public interface UnknownGroupHandler {
        /**
         * Handles a message for an unknown group. If the handler {@linkplain MicroRaftGroups#add adds} the group, the
         * new replica receives the message. Otherwise the message is dropped and Raft repeats it. Calls run one at a
         * time, on a thread of their own, and may block. Meanwhile the group's other messages are dropped.
         *
         * <p>Messages may also arrive for removed replicas. Never recreate such a replica without its store, because it
         * would lose its votes and its log. A replica that has failed is not removed by itself.
         *
         * @param envelope the received envelope; its message's {@code to} is the replica ID that the sender expects
         */
        void handle(MicroRaftGroups groups, Envelope envelope);
    }

    private MicroRaftGroups(Builder builder, OperationCodec operations) {
        onGroupFailure = builder.onGroupFailure;
        host = new Host(builder.links, builder.options, new Groups(), operations);
        link = host.link().managed().orElseThrow();
        UnknownGroupHandler handler = builder.unknownGroups;
        unknownGroups = handler == null
                ? null
                : new UnknownGroups(
                        host.threads().newSerialExecutor("unknown-groups"),
                        envelope -> handleUnknownGroup(handler, envelope));
    }

    /**
     * Returns a builder for a member.
     *
     * @param local the local member
     * @param members the initial peers, which may include the local member. Only with a sidecar may they lack URLs
     */
    public static Builder builder(ClusterId cluster, MemberEndpoint local, Collection<MemberEndpoint> members) {
        return new Builder(cluster, local, List.copyOf(members));
    }

    /**
     * Returns the in-process transport, for reading its status.
     *
     * @throws IllegalStateException if the member uses a sidecar
     */
    public JettyRaftTransport transport() {
        return link.embedded();
    }

    /** Returns false while the member has no session with its sidecar. Always true without a sidecar. */
    public boolean isConnected() {
        return link.isConnected();
    }

    /**
     * Adds a new member as a peer, without blocking. Call it before adding one of that member's replicas to a group.
     *
     * @throws IllegalArgumentException if the endpoint has no URL, or the member was {@linkplain #removePeer removed}
     */
    public void addPeer(MemberEndpoint member) {
        LinkOptions.requireUrl(member);
        if (removedMembers.contains(member.id())) {
            throw new IllegalArgumentException("cannot add peer " + member + ": it was removed, and needs a new ID");
        }
        link.addPeer(member, false);
    }

    /** Disconnects from a member that no longer hosts replicas of the local groups, without blocking. It may return. */
    public void forgetPeer(MemberId id) {
        link.forgetPeer(id);
    }

    /**
     * Disconnects from a member for good, without blocking. Whenever it makes contact, it is told to stop: all of its
     * replicas terminate, and its {@link Builder#onFailure} listener receives a {@link
     * dev.rafthttp.RemovedMemberException}. So first remove its replicas from every group.
     *
     * <p>Like the peers, removals are not stored. Repeat the call after each restart, before {@link #start}.
     *
     * @throws IllegalArgumentException if the ID is the local member's
     */
    public void removePeer(MemberId id) {
        if (id.equals(host.id())) {
            throw new IllegalArgumentException("cannot remove peer " + id + ": it is the local member");
        }
        removedMembers.add(id);
        link.forgetPeer(id);
    }

    /**
     * Transfers the leadership of every group that this member leads, like {@link MicroRaftMember#transferLeadership}.
     * The groups go to the suitable members in turn.
     */
    public CompletableFuture<Void> transferLeadership() {
        return host.transferLeadership();
    }

    /**
     * Starts the transport. Groups may be added before or afterward, but a message for a group that has not been added
     * yet reaches the {@link UnknownGroupHandler}. If you have set one, add all restored groups first.
     *
     * @throws java.io.UncheckedIOException if the address cannot be bound
     * @throws IllegalStateException if the member was already started or closed
     */
    public void start() {
        host.start();
    }

    /**
     * Creates and starts the local replica of a group. It blocks only to read what a {@code MemberStore} holds for it,
     * and the group's messages are dropped meanwhile.
     *
     * <p>A replica that terminates normally is removed. One that fails, or fails to start, remains until it is
     * {@linkplain #remove removed} or this method replaces it, so its group never reaches the {@link
     * UnknownGroupHandler}. Replace it only with the state restored from its store, because it would otherwise lose its
     * votes and its log. If this method itself throws, it has changed nothing, so an unknown group remains unknown.
     *
     * @param group the unsigned, nonzero group ID
     * @param storage where the replica keeps its term, its vote and its log
     * @param options sets the state machine, the local endpoint and the initial members, and may configure the node. The
     *     initial members are the group's founders, also for a replica that joins later. A restored state overrides
     *     them. This method sets the group ID, transport and model factory
     * @return a future that completes on the node's thread once the node has started. The node checks its
     *     operations like that of {@link MicroRaftMember#node}
     * @throws IllegalArgumentException if the group is 0, the state machine's {@code getNewTermOperation} returns null,
     *     the local endpoint belongs to another member, the stored
     *     state is another replica's, has a gap or has more entries than the node's configuration allows, or the options set a
     *     store or a restored state
     * @throws IllegalStateException if the group already has a running replica, the member is closed, or another replica
     *     has used or is using the storage
     * @throws java.io.UncheckedIOException if the store cannot be read
     */
    public CompletableFuture<RaftNode> add(long group, ReplicaStorage storage, Consumer<RaftNodeBuilder> options) {
        if (group == Envelope.NO_GROUP) {
            throw new IllegalArgumentException("group ID 0 is reserved for ungrouped messages");
        }
        checkCanAdd(group);
        if (!opening.add(group)) {
            throw new IllegalStateException("cannot add group " + Long.toUnsignedString(group) + ": member " + host.id()
                    + " is already adding it");
        }
        try {
            return open(group, storage, options);
        } finally {
            opening.remove(group);
        }
    }

    private CompletableFuture<RaftNode> open(long group, ReplicaStorage storage, Consumer<RaftNodeBuilder> options) {
        Replica replica = new Replica(host, group, storage, options, null);
        try {
            synchronized (lifecycle) {
                checkCanAdd(group);
                replicas.put(group, replica);
                running.add(replica);
                replica.node().terminated().thenAccept(failure -> onTerminated(group, replica, failure.orElse(null)));
                return replica.start();
            }
        } finally {
            replica.discardIfUnstarted();
        }
    }

    private void checkCanAdd(long group) {
        Replica existing = replicas.get(group);
        if (isClosed || (existing != null && !existing.node().isStopped())) {
            throw new IllegalStateException("cannot add group " + Long.toUnsignedString(group) + ": member " + host.id()
                    + (isClosed ? " " + host.endedText() : " already hosts a replica of this group"));
        }
    }

    private void onTerminated(long group, Replica replica, @Nullable NodeFailure failure) {
        boolean wasLast;
        synchronized (lifecycle) {
            running.remove(replica);
            wasLast = running.isEmpty() && !isClosed;
            if (failure == null) {
                replicas.remove(group, replica);
                return;
            }
            if (replica.equals(replicas.get(group))) {
                host.setProblem(group, failure.message());
            }
        }
        host.threads().callListener(() -> onGroupFailure.accept(group));
        if (wasLast && failure.isSharedStore()) {
            host.fail(new NodeFailedException(failure));
        }
    }

    /**
     * Terminates the local replica of a group, if any, without blocking or changing the group's membership. Nobody
     * notifies a follower that was removed from its group, so call this method on its member afterward.
     *
     * @return a future that completes on the node's thread once the node has terminated
     */
    public CompletableFuture<Void> remove(long group) {
        synchronized (lifecycle) {
            Replica replica = replicas.remove(group);
            host.clearProblem(group);
            return replica == null
                    ? CompletableFuture.completedFuture(null)
                    : replica.node().terminate();
        }
    }

    /**
     * Replicates an operation in a group, whichever member leads it. See {@link MicroRaftMember#replicate}. The future
     * fails with an {@link IllegalArgumentException} if this member has no replica of the group.
     */
    public <T> CompletableFuture<Ordered<T>> replicate(long group, Object operation, Duration timeout) {
        Replica replica = replicas.get(group);
        return replica == null ? withoutReplica(group) : replica.node().replicate(operation, timeout);
    }

    /**
     * Runs a linearizable query on a group's local replica. See {@link MicroRaftMember#query}. The future fails with an
     * {@link IllegalArgumentException} if this member has no replica of the group.
     */
    public <T> CompletableFuture<Ordered<T>> query(long group, Object operation, Duration timeout) {
        Replica replica = replicas.get(group);
        return replica == null ? withoutReplica(group) : replica.node().query(operation, timeout);
    }

    private <T> CompletableFuture<T> withoutReplica(long group) {
        String member = "member " + host.id() + " ";
        return CompletableFuture.failedFuture(
                isClosed
                        ? ManagedNode.notApplied(member + host.endedText(), null)
                        : new IllegalArgumentException(
                                member + "has no replica of group " + Long.toUnsignedString(group)));
    }

    /** Returns why a group's local replica has failed, until it is {@linkplain #remove removed} or added again. */
    public Optional<NodeFailedException> failure(long group) {
        return Optional.ofNullable(replicas.get(group))
                .flatMap(replica -> replica.node().terminated().getNow(Optional.empty()))
                .map(NodeFailedException::new);
    }

    /**
     * Returns a group's local Raft node, if any, like {@link MicroRaftMember#node}.
     * The node of a failed replica has the status {@code TERMINATED}.
     */
    public Optional<RaftNode> node(long group) {
        return Optional.ofNullable(replicas.get(group))
                .map(replica -> replica.node().node());
    }

    /**
     * Returns whether a group's local replica is ready for local reads, like {@link MicroRaftMember#isCaughtUp}. False if
     * there is no such replica. Never blocks.
     */
    public boolean isCaughtUp(long group) {
        Replica replica = replicas.get(group);
        return replica != null && replica.node().isCaughtUp();
    }

    /** Returns the IDs of the groups that currently have a local replica, including the failed ones. */
    public Set<Long> groups() {
        return Set.copyOf(replicas.keySet());
    }

    /**
     * Waits for at most 30 s for all nodes to terminate, and closes the transport. If a store or state machine blocks
     * for longer, this method logs a warning and returns without interrupting it, so that store may then still be in
     * use. Idempotent. Must not be called on a MicroRaft or transport thread.
     */
    @Override
    public void close() {
        host.close();
    }

    @Override
    public String toString() {
        return "member " + host.id() + " with " + LogText.count(replicas.size(), "group");
    }

    private boolean isUnknown(long group) {
        // Read the flag last, because close sets it before it removes the replicas.
        return !opening.contains(group) && !replicas.containsKey(group) && !isClosed;
    }

    private void handleUnknownGroup(UnknownGroupHandler handler, Envelope envelope) throws IOException {
        if (isUnknown(envelope.group())) {
            handler.handle(this, envelope);
            Replica added = replicas.get(envelope.group());
            if (added != null) {
                added.process(envelope);
            }
        }
    }

    private final class Groups implements Host.Replicas {
        @Override
        public CompletionStage<Void> process(Envelope envelope) throws IOException {
            check(envelope);
            Replica replica = replicas.get(envelope.group());
            if (replica != null) {
                return replica.process(envelope);
            }
            if (unknownGroups != null && isUnknown(envelope.group())) {
                unknownGroups.offer(envelope);
            }
            return RaftCallback.ACCEPTED;
        }

        @Override
        public Collection<Replica> all() {
            return replicas.values();
        }

        @Override
        public @Nullable Replica of(long group) {
            return replicas.get(group);
        }

        @Override
        public boolean isRemoved(MemberId member) {
            return removedMembers.contains(member);
        }

        @Override
        public CompletableFuture<?> terminate() {
            synchronized (lifecycle) {
                isClosed = true;
                // The failed replicas remain, so that a listener can still ask for their failure.
                replicas.values().removeIf(running::contains);
                return CompletableFuture.allOf(running.stream()
                        .map(replica -> replica.node().terminate())
                        .toArray(CompletableFuture<?>[]::new));
            }
        }

        /**
         * Verifies that the sending replica belongs to the sending member. The transport only authenticates members.
         */
        private void check(Envelope envelope) throws IOException {
            if (envelope.group() == Envelope.NO_GROUP) {
                throw withoutGroup(envelope.message());
            }
            long from = envelope.message().getFrom();
            MemberId owner = host.memberOf(from);
            if (!owner.equals(envelope.peer())) {
                throw new IOException("member " + envelope.peer() + " sent a message as replica "
                        + Long.toHexString(from) + " of group " + Long.toUnsignedString(envelope.group())
                        + ", but that replica belongs to member " + owner);
            }
        }

        private IOException withoutGroup(Message message) {
            return new IOException("member " + Long.toHexString(message.getFrom()) + " sent " + LogText.type(message)
                    + " without a group ID, but member " + host.id() + " requires one");
        }
    }

    /** A builder for {@link MicroRaftGroups}. Not thread-safe. */
    public static final class Builder {
        private final LinkOptions links;
        private final HostOptions options = new HostOptions();
        private LongConsumer onGroupFailure = group -> {};
        private @Nullable UnknownGroupHandler unknownGroups;

        private Builder(ClusterId cluster, MemberEndpoint local, List<MemberEndpoint> members) {
            links = new LinkOptions(cluster, local, members);
            links.transportDefaults(transport -> transport.groups(true));
            options.threads = Runtime.getRuntime().availableProcessors() + 2;
        }

        /**
         * Connects to the peers through a sidecar instead of an in-process transport. When the sidecar
         * begins to shut down, the member transfers the leadership of its groups.
         *
         * @param address the sidecar's {@code --listen-node} address: {@code http(s)://HOST:PORT} or {@code unix:/PATH}
         */
        public Builder sidecar(URI address) {
            return sidecar(address, options -> {});
        }

        /**
         * Like {@link #sidecar(URI)}, but customizes the client, for example with a token. Its listener and snapshot
         * handler are set automatically by this builder.
         */
        public Builder sidecar(URI address, Consumer<SidecarClient.Builder> options) {
            links.sidecar(address, options);
            return this;
        }

        /**
         * Sets the listener for the failures after which the member must be closed: {@link
         * dev.rafthttp.RemovedMemberException}, those of {@link dev.rafthttp.sidecarclient.SidecarClient#stopped}, and
         * a {@link NodeFailedException} once a failure of the {@code MemberStore} has stopped the last replica. All nodes have then begun to terminate.
         *
         * <p>This listener and that of {@link #onGroupFailure} run one at a time, on a thread that {@link
         * MicroRaftGroups#close} does not wait for. They may therefore call {@code close} or {@link System#exit}. An
         * exception from them is logged.
         */
        public Builder onFailure(Consumer<RaftTransportException> failures) {
            options.onFailure = failures;
            return this;
        }

        /**
         * Sets the listener for groups whose local replica has stopped after a failure of its state machine or its store,
         * also during its start. {@link MicroRaftGroups#failure} has the cause. The member and its other groups keep
         * running.
         *
         * <p>The listener runs like that of {@link #onFailure}, and receives the group ID once the node no longer uses
         * its store. The replica remains known, and its messages are dropped. To restart it, pass the state restored
         * from its store to {@link MicroRaftGroups#add}.
         */
        public Builder onGroupFailure(LongConsumer failedGroups) {
            onGroupFailure = failedGroups;
            return this;
        }

        /**
         * Declares exceptions with which the state machine rejects an operation, including their subclasses. Such an
         * exception fails only the caller's future, so every replica must throw it for the same operations, and leave
         * its state unchanged. Any other exception from applying an entry stops the replica, whose state could
         * otherwise differ from the others'.
         */
        @SafeVarargs
        public final Builder rejections(Class<? extends Exception>... types) {
            for (Class<? extends Exception> type : types) {
                options.rejections.add(Objects.requireNonNull(type, "type"));
            }
            return this;
        }

        /**
         * Lets a majority of a new group's founders elect its first leader, so that groups can be created while a member
         * is down. By default, that election needs every founder.
         *
         * <p>The founders are then your responsibility. If two replicas that should join an existing group count
         * themselves among three founders, they found a second group with the same ID, and it acknowledges writes.
         */
        public Builder foundWithMajority() {
            options.foundsWithMajority = true;
            return this;
        }

        HostOptions options() {
            return options;
        }

        /** Sets the listen address, such as {@code 0.0.0.0}. Defaults to the host and port of each local URL. */
        public Builder listen(String host, int port) {
            links.listen(host, port);
            return this;
        }

        /** Customizes the transport, for example to enable TLS. */
        public Builder transport(Consumer<JettyRaftTransport.Builder> options) {
            links.transport(options);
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
            options.memberOf = placement;
            return this;
        }

        /** Sets the handler for messages to groups without a local replica. By default, such messages are dropped. */
        public Builder unknownGroups(UnknownGroupHandler handler) {
            unknownGroups = handler;
            return this;
        }

        /**
         * Sets the number of threads that run the nodes. A node runs on any of them, one task at a time, so a store or
         * state machine that blocks delays other groups only if no thread is left. Defaults to the number of processors
         * plus two.
         *
         * @throws IllegalArgumentException if {@code count} is less than 1
         */
        public Builder threads(int count) {
            if (count < 1) {
                throw new IllegalArgumentException("thread count must be positive: " + count);
            }
            options.threads = count;
            return this;
        }

        /** Sets the directory for incoming snapshot chunks. See {@link MicroRaftMember.Builder#uploadDirectory}. */
        public Builder uploadDirectory(Path directory) {
            links.uploadDirectory(directory);
            return this;
        }

        /**
         * Builds a member with no groups.
         *
         * @param operations the codec for the operations and snapshot chunks of all groups
         * @throws IllegalArgumentException if an option is invalid, or an endpoint has no URL and there is no sidecar
         * @throws IllegalStateException if MicroRaft's version is not 0.9
         * @throws java.io.UncheckedIOException if the upload directory cannot be created
         */
        public MicroRaftGroups build(OperationCodec operations) {
            ManagedNode.checkVersion();
            MicroRaftGroups groups = new MicroRaftGroups(this, operations);
            try {
                links.members().stream()
                        .filter(member -> !member.urls().isEmpty())
                        .forEach(groups::addPeer);
                return groups;
            } catch (Throwable e) {
                groups.close();
                throw e;
            }
        }
    }
}
