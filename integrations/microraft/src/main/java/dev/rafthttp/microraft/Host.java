package dev.rafthttp.microraft;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the {@linkplain Replica replicas} of one member share: the link, the threads, the codec, and what is known about
 * the peers. It is the link's callback, and ignores drops and snapshot results, because MicroRaft retries. Thread-safe.
 */
final class Host implements RaftCallback {
    private static final Logger LOG = LoggerFactory.getLogger(Host.class);

    private final ClusterId cluster;
    private final MemberId id;
    private final Replicas replicas;
    private final OperationCodec operations;
    private final LongFunction<MemberId> memberOf;
    private final Consumer<RaftTransportException> onFailure;
    private final MemberThreads threads;
    private final PeerLink link;
    private final MessageLimits limits;
    private final Successors successors = new Successors(this::memberOf);
    private final Map<MemberId, Object> contacts = new ConcurrentHashMap<>();
    private volatile boolean isStarted;

    /** The one replica of a {@link MicroRaftMember}, or those of {@link MicroRaftGroups}. No method blocks. */
    interface Replicas {
        /** Passes a message to the replica that it is for. */
        void process(Envelope envelope) throws IOException;

        /** See {@link RaftCallback#isIdRemoved}. */
        boolean isRemoved(MemberId member);

        CompletableFuture<Void> transferLeadership();

        /** Terminates all replicas for good, and returns a future that completes when they have terminated. */
        CompletableFuture<?> terminate();
    }

    /**
     * Builds the link without starting it. Must be called on the thread whose context class loader the application needs.
     *
     * @param memberOf maps a replica ID to the member that hosts the replica
     */
    Host(
            LinkOptions links,
            Replicas replicas,
            OperationCodec operations,
            LongFunction<MemberId> memberOf,
            int poolSize,
            Consumer<RaftTransportException> onFailure) {
        cluster = links.cluster();
        id = links.local().id();
        this.replicas = replicas;
        this.operations = new ContextLoaderCodec(operations);
        this.memberOf = memberOf;
        this.onFailure = onFailure;
        threads = new MemberThreads(id, poolSize);
        link = links.build(new LinkOptions.Owner(this, replicas::transferLeadership, this::fail));
        limits = new MessageLimits(link instanceof LibraryLink ours ? ours.transport() : null);
    }

    ClusterId cluster() {
        return cluster;
    }

    MemberId id() {
        return id;
    }

    OperationCodec operations() {
        return operations;
    }

    MemberId memberOf(long replica) {
        return memberOf.apply(replica);
    }

    MemberThreads threads() {
        return threads;
    }

    PeerLink link() {
        return link;
    }

    MessageLimits limits() {
        return limits;
    }

    Successors successors() {
        return successors;
    }

    /** Returns the map in which the {@link MicroRaftCallback}s record the reachable peers. */
    Map<MemberId, Object> contacts() {
        return contacts;
    }

    void start() {
        link.start();
        isStarted = true;
    }

    /** Returns whether replicas may send. They may start earlier, and MicroRaft repeats what they send until then. */
    boolean isStarted() {
        return isStarted;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) throws IOException {
        replicas.process(envelope);
        return ACCEPTED;
    }

    @Override
    public boolean isIdRemoved(MemberId member) {
        return replicas.isRemoved(member);
    }

    @Override
    public void reportUnreachable(MemberId member) {
        contacts.remove(member);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        LOG.error("member {} was removed from the cluster: {}; stopping", id, cause.getMessage());
        fail(cause);
    }

    /** Terminates the replicas, and tells the application to close the member. Does not block. */
    void fail(RaftTransportException cause) {
        replicas.terminate();
        threads.callListener(() -> onFailure.accept(cause));
    }

    /** Closes the link last, so that it still carries a departing leader's last messages. */
    void close() {
        try {
            threads.close(replicas.terminate());
        } finally {
            link.close();
        }
    }
}
