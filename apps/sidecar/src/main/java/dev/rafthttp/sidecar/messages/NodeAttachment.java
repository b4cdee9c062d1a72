package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which node process, if any, receives this member's messages. Each attachment has its own {@link NodeInbox}.
 * When the node detaches, its inbox is discarded and the peers' streams are closed. The peers then discard their queues
 * too, so no stale message reaches a later process.
 *
 * <p>Thread-safe. Attaching and detaching hold this object's lock; delivery does not.
 */
public final class NodeAttachment {
    private static final Logger LOG = LoggerFactory.getLogger(NodeAttachment.class);

    private final RaftTransport transport;
    private final MemoryBudget budget;
    private final NodeCounters counters = new NodeCounters();
    private volatile @Nullable NodeInbox current;
    private boolean closed;

    /**
     * Counters for messages to the node.
     *
     * @param messages messages currently queued
     * @param backpressured messages waiting for queue space, each pausing its stream or post
     * @param taken messages dequeued for delivery to a node
     * @param inDoubt dequeued messages that were being written when the node's connection was lost
     * @param rejected dequeued messages that the node's callback rejected
     * @param discarded messages that were still queued when their node detached
     */
    public record Status(int messages, int backpressured, long taken, long inDoubt, long rejected, long discarded) {}

    /** Creates an instance with no node attached. The transport does not receive messages until a node attaches. */
    public NodeAttachment(RaftTransport transport, MemoryBudget budget) {
        this.transport = transport;
        this.budget = budget;
        transport.stopReceiving();
    }

    /**
     * Attaches a node, replacing the current one.
     *
     * @param inlinesData whether to embed separately sent snapshot data in the MsgSnap
     * @return the node's empty inbox, which is already closed if the sidecar is shutting down
     */
    synchronized NodeInbox attach(boolean inlinesData) {
        detach("replaced by a new reader");
        NodeInbox inbox = new NodeInbox(NodeInbox.MAX_MESSAGES, budget, inlinesData, counters, this::dropped);
        if (closed) {
            inbox.close();
        } else {
            current = inbox;
            transport.startReceiving();
            LOG.info("node attached");
        }
        return inbox;
    }

    /** Detaches the node that owns an inbox, unless another node has already replaced it. */
    synchronized void detach(NodeInbox inbox, String reason) {
        if (inbox.equals(current)) {
            detach(reason);
        }
    }

    /** Detaches the current node, if there is one. */
    public synchronized void detach(String reason) {
        NodeInbox inbox = current;
        if (inbox != null) {
            // Stop receiving first, because closing the inbox resumes paused streams.
            transport.stopReceiving();
            current = null;
            LOG.info("node detached: {}; discarding {} queued messages", reason, inbox.size() + inbox.backpressured());
            inbox.close();
        }
    }

    /** Detaches the node and prevents further attachments. */
    public synchronized void close() {
        closed = true;
        detach("the sidecar is shutting down");
    }

    /** Returns the inbox of the attached node. */
    public Optional<NodeInbox> inbox() {
        return Optional.ofNullable(current);
    }

    public boolean isAttached() {
        return current != null;
    }

    /**
     * Queues a message for the attached node; see {@link NodeInbox#put(Envelope)}.
     *
     * @return a stage that completes when the sender may continue, or a failed stage if no node is attached
     */
    public CompletionStage<Void> put(Envelope envelope) {
        NodeInbox inbox = current;
        return inbox == null ? counters.discard() : inbox.put(envelope);
    }

    /** Queues a snapshot for the attached node, or fails the snapshot if no node is attached. */
    public CompletionStage<Void> put(ReceivedSnapshot snapshot) {
        NodeInbox inbox = current;
        if (inbox == null) {
            counters.discarded.increment();
            snapshot.fail(NodeCounters.detached());
        } else {
            inbox.put(snapshot);
        }
        return snapshot.delivery();
    }

    /** Notifies the sending node that an acknowledged message will not reach the local node. */
    private void dropped(Envelope envelope) {
        if (envelope.group() != Envelope.NO_GROUP) {
            transport.reportBacklogFull(envelope);
        } else {
            // For a message without a group, the only way to signal the loss is to close the stream.
            StreamType type =
                    envelope.message().getType() == MessageType.MsgApp ? StreamType.MSGAPP : StreamType.MESSAGE;
            transport.closeStream(
                    envelope.peer(), type, Direction.INBOUND, new IOException("the node rejected a message"));
        }
    }

    public Status status() {
        Optional<NodeInbox> inbox = inbox();
        return new Status(
                inbox.map(NodeInbox::size).orElse(0),
                inbox.map(NodeInbox::backpressured).orElse(0),
                counters.taken.sum(),
                counters.inDoubt.sum(),
                counters.rejected.sum(),
                counters.discarded.sum());
    }
}
