package dev.rafthttp.sidecarclient;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.config.Capacities;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.internal.node.CallbackNode;
import dev.rafthttp.internal.node.Dispatcher;
import dev.rafthttp.internal.node.FencedDispatcher;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delivers what one session has received to Raft, through the library's {@link Dispatcher} for each sender.
 * Thread-safe.
 *
 * <p>The queues end with the session. Its liveness is checked right before each call, on the thread that makes it,
 * because a proposal that has waited through a suspension of the process could overwrite newer writes.
 */
final class SessionInbox implements Dispatcher.Handler {
    /**
     * The queues are larger than the library's, so that they hold all that Raft has in flight. A full one pauses the
     * whole session, and heartbeats then wait until the node has processed the entries in the sockets' buffers.
     */
    private static final long QUEUE_BYTES = 32 << 20;

    private final ClientSession.Context context;
    private final BooleanSupplier isLive;
    private final Dispatcher.Context queues;
    private final CallbackNode node;

    /** Entries are added with this object's lock held. */
    private final Map<MemberId, FencedDispatcher> dispatchers = new ConcurrentHashMap<>();

    @GuardedBy("this") private boolean isClosed;

    /** The size of the waiting proposals of all senders. Only the reading thread adds to it. */
    private final AtomicLong proposalBytes = new AtomicLong();

    /** Accessed only by the reading thread. */
    private @Nullable CompletionStage<Void> mayRead;

    SessionInbox(ClientSession.Context context, BooleanSupplier isLive) {
        this.context = context;
        this.isLive = isLive;
        queues = new Dispatcher.Context(
                context.memory(),
                context.threads(),
                System::nanoTime,
                Capacities.DEFAULT.queueMessages(),
                Integer.MAX_VALUE,
                QUEUE_BYTES);
        node = context.callbacks();
    }

    /** Delivers or queues a message, and returns a stage that completes when the session may be read again. */
    CompletionStage<Void> dispatch(Envelope envelope) {
        FencedDispatcher target = dispatcherOf(envelope.peer());
        if (target == null) {
            return RaftCallback.ACCEPTED;
        }
        long bytes = proposalBytes(envelope);
        long waiting = proposalBytes.getAndAdd(bytes);
        if (bytes > 0 && waiting > 0 && waiting + bytes > context.limits().proposalBytes()) {
            dropped(envelope, DropReason.BACKLOG_FULL);
            return RaftCallback.ACCEPTED;
        }
        // Like a selector, this thread submits the executor's task itself. The node outlives the session, so
        // reconnecting would not repair a failure there.
        context.supervisor().run(() -> IoThread.runTurn(() -> mayRead = target.dispatch(envelope)));
        return Objects.requireNonNullElse(mayRead, RaftCallback.ACCEPTED);
    }

    /** Tells Raft that a member is down, after its messages that are waiting here. */
    void reportDown(MemberId member) {
        FencedDispatcher target = dispatcherOf(member);
        if (target != null) {
            target.report(() -> context.reports().down(member));
        }
    }

    /** Returns 0 for other messages. The proposals of groups are left to the budget, which isolates the groups. */
    private static long proposalBytes(Envelope envelope) {
        boolean isProposal =
                envelope.group() == Envelope.NO_GROUP && envelope.message().getType() == MessageType.MsgProp;
        return isProposal ? MessageSize.heapBytes(envelope.message()) : 0;
    }

    private @Nullable FencedDispatcher dispatcherOf(MemberId sender) {
        FencedDispatcher dispatcher = dispatchers.get(sender);
        return dispatcher == null ? open(sender) : dispatcher;
    }

    private synchronized @Nullable FencedDispatcher open(MemberId sender) {
        if (isClosed) {
            return null;
        }
        var opened = new FencedDispatcher(node, queues, this, new SystemScheduler(context.timer()));
        context.memory().peerAdded();
        dispatchers.put(sender, opened);
        return opened;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        proposalBytes.addAndGet(-proposalBytes(envelope));
        if (!isLive.getAsBoolean()) {
            return RaftCallback.ACCEPTED;
        }
        try {
            CompletionStage<Void> accepted = node.process(envelope);
            if (Stages.isDone(accepted)) {
                return RaftCallback.ACCEPTED;
            }
            // Keep no reference to the message, which a stalled group would retain.
            String description = describe(envelope);
            return accepted.exceptionallyCompose(failure -> failed(description, Failures.cause(failure)));
        } catch (Throwable e) {
            return failed(describe(envelope), e);
        }
    }

    private CompletionStage<Void> failed(String message, Throwable failure) {
        FatalErrors.report(failure);
        if (isLive.getAsBoolean()) {
            context.deliveryLog().warn("Raft rejected {}", message, failure);
        }
        return RaftCallback.ACCEPTED;
    }

    @Override
    public void dropped(Envelope envelope, DropReason reason) {
        proposalBytes.addAndGet(-proposalBytes(envelope));
        if (reason == DropReason.BACKLOG_FULL) {
            context.deliveryLog()
                    .warn(
                            "dropped {}: its queue to Raft is full, or received messages exceed their {}; if Raft keeps up, set maxMemoryBytes to at least {} times the largest message",
                            describe(envelope),
                            LogText.size(context.memory().maxBytes()),
                            MemoryLimits.MIN_MESSAGES);
        }
    }

    private static String describe(Envelope envelope) {
        return LogText.typeIn(envelope.group(), envelope.message()) + " from member " + envelope.peer();
    }

    /** @param isInline whether the message was sent with its data, and not with {@code sendSnapshot} */
    CompletionStage<Void> deliverSnapshot(Envelope snapshot, boolean isInline) throws Exception {
        return node.call(snapshot, () -> {
            if (!isLive.getAsBoolean()) {
                throw new IOException("the session with the sidecar ended");
            }
            return isInline ? node.process(snapshot) : node.processStored(snapshot);
        });
    }

    Set<MemberId> senders() {
        return dispatchers.keySet();
    }

    /** Drops the queued messages of a sender. */
    void discard(MemberId sender) {
        FencedDispatcher dispatcher = dispatchers.get(sender);
        if (dispatcher != null) {
            // Close it first. A later message would otherwise open new queues, and overtake those that still wait here.
            dispatcher.close();
            if (dispatchers.remove(sender, dispatcher)) {
                context.memory().peerRemoved();
            }
        }
    }

    /** Drops all queued and later messages. Idempotent. */
    void close() {
        synchronized (this) {
            isClosed = true;
        }
        senders().forEach(this::discard);
    }
}
