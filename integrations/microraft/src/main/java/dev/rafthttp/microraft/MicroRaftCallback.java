package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.RaftNode;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives for MicroRaft: converts raftpb's messages into MicroRaft's, and gives them to the Raft node. Thread-safe.
 *
 * <p>It also starts an election when MicroRaft 0.7 fails to, because a leader interrupted a pre-vote and then fell silent.
 */
public final class MicroRaftCallback implements RaftCallback {
    private static final Logger LOG = LoggerFactory.getLogger(MicroRaftCallback.class);

    private final MemberId member;
    private final RaftpbMapping mapping;
    private final Rejections rejections;
    private final Consumer<RemovedMemberException> removed;
    private final Predicate<MemberId> isRemoved;
    private final AtomicBoolean isWatching = new AtomicBoolean();
    private volatile @Nullable RaftNode node;

    /**
     * Prepares a callback. The node can be created later.
     *
     * @param member the node's own ID
     * @param removed called when the member has been removed from its cluster. The node then already terminates. Called
     *     on a thread of the transport
     */
    public MicroRaftCallback(MemberId member, RaftpbMapping mapping, Consumer<RemovedMemberException> removed) {
        this(member, mapping, removed, id -> false);
    }

    MicroRaftCallback(
            MemberId member,
            RaftpbMapping mapping,
            Consumer<RemovedMemberException> removed,
            Predicate<MemberId> isRemoved) {
        this.isRemoved = isRemoved;
        this.member = member;
        this.mapping = mapping;
        this.rejections = new Rejections(mapping);
        this.removed = removed;
    }

    /** Sets the node that gets the messages. To be called once, before the transport is started. */
    public void attach(RaftNode raftNode) {
        node = raftNode;
    }

    /**
     * Gives a message to the node. Never blocks, because MicroRaft queues the message for its own thread. The queue
     * stays short, because MicroRaft sends a follower only one append at a time.
     *
     * @throws IllegalArgumentException if MicroRaft has no such message
     * @throws IOException if the message is corrupt
     * @throws IllegalStateException if no node is attached
     */
    @Override
    public CompletionStage<Void> process(Envelope envelope) throws IOException {
        return process(envelope.message());
    }

    private CompletionStage<Void> process(Message message) throws IOException {
        RaftNode target = node();
        // Not in attach: a scheduled task would start the thread of a node that may never run.
        if (!isWatching.get() && isWatching.compareAndSet(false, true)) {
            ElectionWatch.start(target);
        }
        if (message.getType() == MessageType.MsgAppResp && message.getReject()) {
            rejections.handle(message, target);
        } else {
            target.handle(mapping.read(message));
        }
        return ACCEPTED;
    }

    /** False, except in a {@link MicroRaftMember}: MicroRaft does not remember the members that have been removed. */
    @Override
    public boolean isIdRemoved(MemberId id) {
        return isRemoved.test(id);
    }

    /** Only logs, because MicroRaft itself notices missing responses. */
    @Override
    public void reportUnreachable(MemberId id) {
        LOG.debug("member {}: member {} is unreachable", member, id);
    }

    /** Only logs, because a member asks again for a chunk that does not arrive. */
    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        LOG.debug("member {}: snapshot chunk to member {}: {}", member, snapshot.peer(), status);
    }

    /** Terminates the node. */
    @Override
    public void reportRemoved(RemovedMemberException cause) {
        LOG.error("member {} has been removed from its cluster and stops: {}", member, cause.getMessage());
        node().terminate();
        removed.accept(cause);
    }

    private RaftNode node() {
        RaftNode attached = node;
        if (attached == null) {
            throw new IllegalStateException("no Raft node is attached to the callback of member " + member);
        }
        return attached;
    }
}
