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
 * One member with replicas of many MicroRaft groups, which share a transport and a few threads. Thread-safe.
 *
 * <pre>{@code
 * MicroRaftGroups groups = MicroRaftGroups.builder(cluster, local, members).build(operations);
 * groups.start();
 * RaftNode node = groups.add(7, RaftNode.newBuilder()
 *         .setLocalEndpoint(local).setInitialGroupMembers(replicas).setStateMachine(stateMachine)).join();
 * }</pre>
 *
 * <p>Members outlive groups, so the peers do not follow any group: change them on the {@link #transport}. The endpoints inside a group
 * are {@link MemberEndpoint}s with replica IDs, and need no URLs.
 */
public final class MicroRaftGroups implements AutoCloseable {
    private final Map<Long, GroupReplica> replicas = new ConcurrentHashMap<>();
    private final UnknownGroupHandler unknownGroups;
    private final ChunkReceiver uploads;
    private final JettyRaftTransport transport;
    private final GroupReplica.Host host;
    private final List<ScheduledExecutorService> threads;

    /** Guarded by this, as is the order of starts and terminations. */
    private boolean isClosed;

    /** Decides whether a member gets a replica of a group that it has none of. */
    @FunctionalInterface
    public interface UnknownGroupHandler {
        /**
         * Gets a message for an unknown group. If it {@linkplain MicroRaftGroups#add adds} the group, the new replica gets the message.
         * Otherwise the message is dropped, and MicroRaft repeats it. Called by the transport's threads, one at a time. Must not block.
         *
         * <p>Messages also come for replicas that were removed. Never add one of these again without its store: it would have
         * forgotten its votes and its log.
         *
         * @param envelope the {@code to} of its message is the ID of the replica that the sender expects here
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
     * Begins to configure a member.
     *
     * @param local this member
     * @param members the first peers. This member may be among them
     * @throws IllegalArgumentException if an endpoint has no URL
     */
    public static Builder builder(ClusterId cluster, MemberEndpoint local, Collection<MemberEndpoint> members) {
        members.forEach(MicroRaftMember::requireUrl);
        MicroRaftMember.requireUrl(local);
        return new Builder(cluster, local, List.copyOf(members));
    }

    /** The transport, for its peers and its status. */
    public JettyRaftTransport transport() {
        return transport;
    }

    /**
     * Starts the transport. Add the groups that a store has kept before, so that none of them is taken for unknown.
     *
     * @throws java.io.UncheckedIOException if the address cannot be bound
     * @throws IllegalStateException if the member has been started or closed before
     */
    public void start() {
        transport.start();
    }

    /**
     * Makes and starts this member's replica of a group. Does not block. A replica that terminates is removed.
     *
     * @param group the group's ID, unsigned and not 0
     * @param node has the state machine, and the endpoints or the restored state. This method sets the group, the transport, the
     *     executor and the model factory
     * @return completed with the node when it has started, on its thread
     * @throws IllegalArgumentException if the group is 0, or the local endpoint is a replica of another member
     * @throws IllegalStateException if the group has a replica here, or the member is closed
     */
    public synchronized CompletableFuture<RaftNode> add(long group, RaftNodeBuilder node) {
        if (group == Envelope.NO_GROUP) {
            throw new IllegalArgumentException("group is 0, which stands for \"no group\": expected 1 to 2^64 - 1");
        }
        if (isClosed || replicas.containsKey(group)) {
            throw new IllegalStateException("cannot add group " + Long.toUnsignedString(group) + ": member " + host.id()
                    + (isClosed ? " is closed" : " has a replica of it"));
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
     * Terminates this member's replica of a group, if there is one. Does not block, and does not change the group's members. MicroRaft
     * does not tell a follower that it has been removed from its group, so call this then.
     *
     * @return completed when the node has terminated, on its thread
     */
    public synchronized CompletableFuture<Void> remove(long group) {
        GroupReplica replica = replicas.remove(group);
        return replica == null
                ? CompletableFuture.completedFuture(null)
                : replica.node().terminate().thenAccept(terminated -> {});
    }

    /** This member's node of a group, which replicates, queries and changes the group's members. */
    public Optional<RaftNode> node(long group) {
        return Optional.ofNullable(replicas.get(group)).map(GroupReplica::node);
    }

    /** The IDs of the groups that have a replica here now. */
    public Set<Long> groups() {
        return Set.copyOf(replicas.keySet());
    }

    /** Closes the transport, and waits until all nodes have terminated. Not on a thread of MicroRaft or of the transport. */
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
            // A node that was removed just before may still be terminating. Timers are dropped.
            threads.forEach(thread ->
                    CompletableFuture.runAsync(thread::shutdownNow, thread).join());
        }
    }

    @Override
    public String toString() {
        return "member " + host.id() + " with " + replicas.size() + " groups";
    }

    private synchronized @Nullable GroupReplica askHandler(Envelope envelope) {
        if (!isClosed && !replicas.containsKey(envelope.group())) {
            unknownGroups.handle(this, envelope);
        }
        return replicas.get(envelope.group());
    }

    /** Takes what the transport receives. It needs no reports, because MicroRaft repeats what gets no response. */
    private final class Receiver implements RaftCallback {
        @Override
        public CompletionStage<Void> process(Envelope envelope) throws IOException {
            check(envelope);
            GroupReplica replica = replicas.get(envelope.group());
            if (replica == null) {
                replica = askHandler(envelope);
            }
            if (replica != null) {
                replica.process(envelope);
            }
            return ACCEPTED;
        }

        /** The transport has authenticated the member, but knows nothing of replicas. */
        private void check(Envelope envelope) throws IOException {
            if (envelope.group() == Envelope.NO_GROUP) {
                throw withoutGroup(envelope.message());
            }
            long from = envelope.message().getFrom();
            MemberId owner = host.memberOf().apply(from);
            if (!owner.equals(envelope.peer())) {
                throw new IOException(
                        "member " + envelope.peer() + " sends as replica " + Long.toHexString(from) + " of group "
                                + Long.toUnsignedString(envelope.group()) + ", which belongs to member " + owner);
            }
        }

        private IOException withoutGroup(Message message) {
            return new IOException("member " + Long.toHexString(message.getFrom()) + " sends a " + message.getType()
                    + " without a group, but member " + host.id() + " has only groups");
        }
    }

    /** The options of a member. Not thread-safe. */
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

        /** Listens at an address, such as {@code 0.0.0.0}. Default: at the host and port of each URL of this member. */
        public Builder listen(String host, int port) {
            listen = options -> options.listen(host, port);
            return this;
        }

        /** Sets options of the transport, such as TLS. */
        public Builder transport(Consumer<JettyRaftTransport.Builder> options) {
            transportOptions = transportOptions.andThen(options);
            return this;
        }

        /**
         * Tells on which member a replica is, by its ID. A replica that returns to a member needs a new ID, so an ID may consist of
         * the member's and a counter. Called for each message, by any thread. Default: a replica has the ID of its member.
         */
        public Builder memberOfReplica(LongFunction<MemberId> placement) {
            memberOf = placement;
            return this;
        }

        /** Gets the messages for groups that have no replica here. Default: they are dropped. */
        public Builder unknownGroups(UnknownGroupHandler handler) {
            unknownGroups = handler;
            return this;
        }

        /**
         * Sets the number of threads that run the nodes. A group always has the same one, so a store or a state machine that blocks
         * delays the other groups of its thread. Default: one per processor.
         *
         * @throws IllegalArgumentException if it is below 1
         */
        public Builder threads(int count) {
            if (count < 1) {
                throw new IllegalArgumentException("threads is " + count + ", expected 1 or more");
            }
            threads = count;
            return this;
        }

        /** As {@link MicroRaftMember.Builder#uploadDirectory}. */
        public Builder uploadDirectory(Path directory) {
            uploadDirectory = directory;
            return this;
        }

        /**
         * Makes the member, without groups.
         *
         * @param operations converts the operations and snapshot chunks of all groups
         * @throws IllegalArgumentException if an option is invalid
         * @throws java.io.UncheckedIOException if the directory for uploads cannot be made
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
