package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.health.RestartDetector;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.node.Dispatcher;
import dev.rafthttp.internal.node.FencedDispatcher;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.protocol.MessageRules;
import dev.rafthttp.internal.protocol.RemovalCheck;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Validates the messages from one peer and delivers them to Raft. Thread-safe.
 *
 * <p>Each message is delivered to the {@link Attachment} of its stream, post or upload, or not at all; see {@link
 * #nodeOf}.
 *
 * <p>Backpressure from Raft normally pauses the stream or post that carried the message. Group messages and proposals
 * wait in a bounded backlog instead, so that reading continues. The proposal backlog corresponds to etcd's {@code
 * propc}. Raft does not accept proposals while there is no leader, so waiting proposals must not block the votes that
 * would elect one.
 *
 * <p>The node opens a {@link Dispatcher} for this peer, which holds the messages that must wait.
 */
public final class Inbox {
    private static final long EXECUTOR_QUEUE_BYTES = 4 << 20;

    private final PeerEnvironment environment;
    private final MemberId peer;
    private final PeerEvents events;
    private final RestartDetector restarts;
    private final MessageRules rules;
    private final Consumer<Envelope> backlogFull;
    private volatile boolean closed;

    /** The queues of the last node that needed any. Replaced with this object's lock held. */
    private volatile @Nullable NodeQueues queues;

    /** @param backlogFull receives each group message that does not fit in the backlog */
    public Inbox(
            MemberId peer,
            PeerEnvironment environment,
            PeerEvents events,
            RestartDetector restarts,
            Consumer<Envelope> backlogFull) {
        TransportConfig config = environment.config();
        this.environment = environment;
        this.peer = peer;
        this.events = events;
        this.restarts = restarts;
        this.rules =
                new MessageRules(config.memberId(), new RemovalCheck(environment.isRemoved()), config.unknownTypes());
        this.backlogFull = backlogFull;
    }

    /**
     * Delivers a message from a stream. Called by the reading thread.
     *
     * @return a stage that completes when reading may continue, or fails if Raft throws a fatal error; null if the
     *     message was rejected and counted as dropped
     */
    @Nullable CompletionStage<Void> take(Attachment attachment, Lane lane, Envelope envelope) {
        // Messages are also rejected once this peer has been closed. A closed peer's streams stay open until its
        // mailbox processes the close, and a replacement peer may already have delivered newer messages by then.
        DropReason rejected = closed ? DropReason.CLOSED : check(lane, envelope);
        if (rejected != null) {
            events.droppedReceived(lane, envelope, rejected);
            return null;
        }
        restarts.nodeActive();
        RaftNode node = nodeOf(attachment, lane, envelope);
        if (node == null) {
            return null;
        }
        environment.listeners().observeReceived(envelope);
        events.arrived(envelope);
        NodeQueues current = queues;
        if (current == null || !current.attachment.equals(attachment)) {
            current = openQueues(attachment, node);
        }
        CompletionStage<Void> accepted = current.dispatcher.dispatch(envelope);
        // Always treat a group's message as accepted. The backlog counts its own drops, which can occur long after the
        // message has been acknowledged.
        return accepted == null && envelope.group() != Envelope.NO_GROUP ? RaftCallback.ACCEPTED : accepted;
    }

    /** Tells the attached node that the peer is down, after the messages that are waiting for it. */
    public void reportDown() {
        Attachment attachment = environment.node().attachment();
        RaftNode node = attachment.node();
        if (node != null) {
            openQueues(attachment, node)
                    .dispatcher
                    .report(() -> environment.reports().down(peer));
        }
    }

    /** Returns the attachment's queues, which are closed if the node has detached or the peer is closed. */
    private NodeQueues openQueues(Attachment attachment, RaftNode node) {
        NodeQueues opened = new NodeQueues(attachment, node);
        NodeQueues stale = opened;
        synchronized (this) {
            NodeQueues current = queues;
            if (current != null && current.attachment.equals(attachment)) {
                return current;
            }
            if (attachment.isAttached() && !closed) {
                stale = current;
                queues = opened;
            }
        }
        if (stale != null) {
            stale.dispatcher.close();
        }
        return opened;
    }

    /**
     * Returns the node to which a message is about to be delivered. If that node has detached, counts the message as
     * dropped and returns null. Every delivery passes this check; earlier ones only avoid needless work.
     */
    @Nullable RaftNode nodeOf(Attachment attachment, Lane lane, Envelope envelope) {
        RaftNode node = attachment.node();
        if (node == null) {
            events.droppedReceived(lane, envelope, DropReason.NO_NODE);
        }
        return node;
    }

    /** Returns why a message is invalid, or null if it is valid. */
    @Nullable DropReason check(Lane lane, Envelope envelope) {
        return envelope.group() == Envelope.NO_GROUP
                ? rules.checkReceived(envelope.message(), peer, lane)
                : rules.checkInGroup(envelope.message(), peer, lane);
    }

    /** Like {@link #check}, for a message that arrives with snapshot data. */
    @Nullable DropReason checkSnapshot(Envelope envelope) {
        return envelope.group() == Envelope.NO_GROUP
                ? rules.checkReceivedSnapshot(envelope.message(), peer)
                : check(Lane.PIPELINE, envelope);
    }

    /** The messages that wait for one node. */
    private final class NodeQueues implements Dispatcher.Handler {
        private final Attachment attachment;
        private final FencedDispatcher dispatcher;

        NodeQueues(Attachment attachment, RaftNode node) {
            int maxMessages = environment.config().capacities().queueMessages();
            Dispatcher.Context context = new Dispatcher.Context(
                    environment.memory(),
                    environment.executor(),
                    environment.scheduler()::nanoTime,
                    maxMessages,
                    maxMessages,
                    EXECUTOR_QUEUE_BYTES);
            this.attachment = attachment;
            this.dispatcher = new FencedDispatcher(node, context, this, environment.scheduler());
        }

        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            Lane lane = laneOf(envelope);
            MessageType type = envelope.message().getType();
            RaftNode node = nodeOf(attachment, lane, envelope);
            if (node == null) {
                return RaftCallback.ACCEPTED;
            }
            CompletionStage<Void> accepted;
            try {
                accepted = node.process(envelope);
            } catch (Throwable e) {
                return failed(lane, type, e);
            }
            if (Stages.isDone(accepted)) {
                return RaftCallback.ACCEPTED;
            }
            environment.memory().ledger().awaits(accepted);
            return accepted.exceptionallyCompose(failure -> failed(lane, type, Failures.cause(failure)));
        }

        /** Logs and counts a failure of Raft. A fatal one fails the result, which closes a stream that waits for it. */
        private CompletionStage<Void> failed(Lane lane, MessageType type, Throwable failure) {
            FatalErrors.report(failure);
            // A node that has detached fails its pending messages, and counts them itself.
            if (attachment.isAttached()) {
                events.emit(new PeerEvent.ProcessFailed(lane, type, failure));
            }
            return FatalErrors.isFatal(failure) ? CompletableFuture.failedStage(failure) : RaftCallback.ACCEPTED;
        }

        @Override
        public void dropped(Envelope envelope, DropReason reason) {
            if (reason != DropReason.BACKLOG_FULL) {
                events.droppedReceived(laneOf(envelope), envelope, closed ? reason : DropReason.NO_NODE);
            } else if (envelope.group() == Envelope.NO_GROUP) {
                // Do not report the drop to Raft, because the peer is still reachable.
                events.droppedReceived(Lane.MESSAGE, envelope, DropReason.PROPOSALS_FULL);
            } else {
                backlogFull.accept(envelope);
            }
        }

        private static Lane laneOf(Envelope envelope) {
            MessageType type = envelope.message().getType();
            return envelope.group() == Envelope.NO_GROUP ? Lane.of(type) : Lane.inGroup(type);
        }
    }

    boolean isClosed() {
        return closed;
    }

    /** Drops the backlog if its node has detached or the peer is closed. */
    public void discardStaleBacklog() {
        NodeQueues current;
        synchronized (this) {
            current = queues;
        }
        if (current != null && (closed || !current.attachment.isAttached())) {
            current.dispatcher.close();
        }
    }

    /** Drops the backlog and all later messages from streams. */
    public void close() {
        closed = true;
        discardStaleBacklog();
    }
}
