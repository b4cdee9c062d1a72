package dev.rafthttp.microraft;

import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.node.NodeProblems;
import dev.rafthttp.microraft.internal.node.HeapBudget;
import dev.rafthttp.microraft.internal.node.NodeHost;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the {@linkplain Replica replicas} of one member share: the link, the threads, the codec and the heap. It is the
 * link's only callback, and ignores the results of snapshots, because a follower requests a missing chunk again.
 * Thread-safe.
 */
final class Host implements RaftCallback {
    private static final Logger LOG = LoggerFactory.getLogger(Host.class);

    private final ClusterId cluster;
    private final MemberId id;
    private final Replicas replicas;
    private final LongFunction<MemberId> memberOf;
    private final Consumer<RaftTransportException> onFailure;
    private final MemberThreads threads;
    private final NodeHost.Shared shared;
    private final Link link;
    private final MessageLimits limits;

    /** Empty if the link has no status. */
    private final Optional<NodeProblems> problems;

    private final Successors successors = new Successors(this::memberOf);

    /** When each member was last reported as unreachable. The link repeats that while it drops messages. */
    private final Map<MemberId, Long> unreachableNanos = new ConcurrentHashMap<>();

    private volatile boolean isStarted;
    private volatile boolean isClosing;
    private volatile @Nullable RaftTransportException failure;

    /** The one replica of a {@link MicroRaftMember}, or those of {@link MicroRaftGroups}. No method blocks. */
    interface Replicas {
        /** Passes a message to the replica that it is for. See {@link RaftCallback#process}. */
        CompletionStage<Void> process(Envelope envelope) throws IOException;

        Collection<Replica> all();

        @Nullable Replica of(long group);

        /** See {@link RaftCallback#isIdRemoved}. */
        boolean isRemoved(MemberId member);

        /** Terminates all replicas for good, and returns a future that completes when they have terminated. */
        CompletableFuture<?> terminate();
    }

    /** Builds the link without starting it. Must be called on the thread whose context class loader the application needs. */
    Host(LinkOptions links, HostOptions options, Replicas replicas, OperationCodec operations) {
        cluster = links.cluster();
        id = links.local().id();
        this.replicas = replicas;
        memberOf = options.memberOf;
        onFailure = options.onFailure;
        threads = new MemberThreads(id, options.threads);
        shared = new NodeHost.Shared(
                new ContextLoaderCodec(operations),
                Objects.requireNonNullElse(options.timers, threads),
                new HeapBudget(options.heapBytes),
                List.copyOf(options.rejections),
                options.foundsWithMajority);
        link = links.build(new LinkOptions.Owner(this, this::transferLeadership, this::fail));
        limits = new MessageLimits(link.transport());
        problems = Optional.ofNullable(link.transport()).map(NodeProblems::of);
    }

    ClusterId cluster() {
        return cluster;
    }

    MemberId id() {
        return id;
    }

    NodeHost.Shared shared() {
        return shared;
    }

    MemberId memberOf(long replica) {
        return memberOf.apply(replica);
    }

    MemberThreads threads() {
        return threads;
    }

    Link link() {
        return link;
    }

    MessageLimits limits() {
        return limits;
    }

    Successors successors() {
        return successors;
    }

    /** Shows a replica's problem in the status. */
    void setProblem(long group, String problem) {
        problems.ifPresent(status -> status.set(group, problem));
    }

    void clearProblem(long group) {
        problems.ifPresent(status -> status.clear(group));
    }

    /** Transfers the leadership of every replica that leads. */
    CompletableFuture<Void> transferLeadership() {
        return CompletableFuture.allOf(
                replicas.all().stream().map(Replica::transferLeadership).toArray(CompletableFuture<?>[]::new));
    }

    void start() {
        link.start();
        isStarted = true;
    }

    /** Returns whether replicas may send. They may start earlier, and repeat what they send until then. */
    boolean isStarted() {
        return isStarted;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) throws IOException {
        return replicas.process(envelope);
    }

    @Override
    public boolean isIdRemoved(MemberId member) {
        return replicas.isRemoved(member);
    }

    @Override
    public void reportUnreachable(MemberId member) {
        unreachableNanos.put(member, shared.timers().nanoTime());
        replicas.all().forEach(replica -> replica.reportUnreachable(member));
    }

    boolean wasUnreachable(MemberId member, long withinNanos) {
        Long last = unreachableNanos.get(member);
        return last != null && shared.timers().nanoTime() - last < withinNanos;
    }

    @Override
    public void reportDropped(MemberId member, long group, DropReason reason) {
        Replica replica = replicas.of(group);
        if (replica != null) {
            replica.reportUnreachable(member);
        }
    }

    @Override
    public void reportDown(MemberId member) {
        replicas.all().forEach(replica -> replica.reportDown(member));
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        LOG.error("member {} was removed from the cluster: {}; stopping", id, cause.getMessage());
        fail(cause);
    }

    /** Terminates the replicas, shows that in the status, and tells the application to close the member. Does not block. */
    void fail(RaftTransportException cause) {
        failure = cause;
        replicas.terminate();
        problems.ifPresent(status -> status.memberStopped(String.valueOf(cause.getMessage())));
        leave();
        threads.callListener(() -> onFailure.accept(cause));
    }

    /** Lets the peers know that no replica runs here any more. A member that is closing shows that by closing its link. */
    void leave() {
        if (!isClosing) {
            link.leave();
        }
    }

    /** Completes the sentence "The member …" once it is closed or has failed. */
    String endedText() {
        RaftTransportException cause = failure;
        return cause == null ? "is closed" : "has stopped: " + cause.getMessage();
    }

    /** Closes the link last, so that it still carries a departing leader's last messages. */
    void close() {
        isClosing = true;
        try {
            threads.close(replicas.terminate());
        } finally {
            link.close();
        }
    }
}
