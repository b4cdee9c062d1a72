package dev.rafthttp.internal.callback;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.Interrupts;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.internal.util.SelectorThread;
import dev.rafthttp.internal.util.Stages;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Runs a callback on the node's executor, one call at a time. To the transport, this is an ordinary callback whose
 * stage is incomplete while the queue is full. See docs/adr/0022.
 *
 * <p>Most messages are accepted as soon as they are in their {@link PeerQueue}. Proposals, snapshots and the messages
 * of groups are {@link Call}s instead, whose source waits for the callback's own stage. One task at a time runs on the
 * executor, and delivers what has accumulated: first reports, then urgent messages, then those with entries.
 *
 * <p>Thread-safe. No lock is held while calling the executor or the callback.
 */
final class CallbackQueue extends ForwardingCallback {
    /** How long one task keeps delivering. The node's own tasks on the executor, such as its timers, wait that long. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * After this many urgent messages have overtaken waiting entries, one message with entries is delivered. Otherwise
     * a peer or group that sends urgent messages faster than the node handles them would starve all others' entries.
     */
    static final int MAX_OVERTAKES = 64;

    private final Executor executor;
    private final Function<MemberId, Optional<Peer>> peers;
    private final LongSupplier clock;
    private final RateLimitedLogger log;
    private final TransportConfig config;
    private final Priority urgent;
    private final Priority bulk;
    private final Queue<Runnable> reports = new ConcurrentLinkedQueue<>();
    private final Runnable submit = this::submit;
    private final Runnable turn = this::runTurn;

    /** Whether a task has been submitted and has not ended. */
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /** The number of tasks that have ended. */
    private final AtomicLong turns = new AtomicLong();

    private volatile boolean isProcessingSnapshot;
    private volatile boolean closed;

    /** The number of consecutive urgent messages for which entries have waited. Owned by the running task. */
    private int overtakes;

    // Owned by the timer.
    private long checkedTurns;
    private int stalledChecks;
    private Instant lastProgress = Instant.now();

    /** The waiting messages of one priority. */
    private final class Priority {
        final Map<MemberId, PeerQueue> queues = new ConcurrentHashMap<>();
        final Queue<PeerQueue> ready = new ConcurrentLinkedQueue<>();
        final MessageQueue calls = new MessageQueue(
                config.memory(), config.capacities().queueMessages(), clock, CallbackQueue.this::dropped);

        /** Lets the calls and the peers' queues take turns. Owned by the running task. */
        boolean prefersCalls;

        boolean hasMessages() {
            return !ready.isEmpty() || calls.messages() > 0;
        }

        PeerQueue queueOf(MemberId peer) {
            PeerQueue existing = queues.get(peer);
            return existing != null ? existing : queues.computeIfAbsent(peer, any -> newQueue());
        }

        private PeerQueue newQueue() {
            return new PeerQueue(
                    config.memory(),
                    config.capacities().queueMessages(),
                    queue -> {
                        ready.add(queue);
                        schedule();
                    },
                    envelope -> dropped(envelope, closed ? DropReason.CLOSED : DropReason.NO_NODE));
        }

        void discard(Predicate<MemberId> condition) {
            queues.forEach((peer, queue) -> {
                if (condition.test(peer) && queues.remove(peer, queue)) {
                    queue.close();
                }
            });
            ready.removeIf(PeerQueue::isClosed);
        }
    }

    /** A message whose source waits for the result. The memory budget may drop any but a received snapshot. */
    private static final class Call extends QueuedMessage {
        final Callable<CompletionStage<Void>> method;
        final CompletableFuture<Void> result = new CompletableFuture<>();
        volatile boolean hasStarted;

        Call(Envelope envelope, Callable<CompletionStage<Void>> method) {
            super(envelope);
            this.method = method;
        }
    }

    CallbackQueue(
            RaftCallback next,
            Executor executor,
            TransportConfig config,
            Function<MemberId, Optional<Peer>> peers,
            LongSupplier clock) {
        super(next);
        this.executor = executor;
        this.peers = peers;
        this.clock = clock;
        this.log = new RateLimitedLogger(CallbackQueue.class, clock);
        this.config = config;
        this.urgent = new Priority();
        this.bulk = new Priority();
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        if (!pausesStream(envelope)) {
            Call call = new Call(envelope, () -> next.process(envelope));
            return scheduleCall(call, priorityOf(envelope).calls.submit(call));
        }
        PeerQueue queue = priorityOf(envelope).queueOf(envelope.peer());
        if (closed) {
            queue.close();
        }
        return queue.add(envelope);
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot) {
        // Dropping this message would free little memory, and waste the whole transfer.
        Call call = new Call(snapshot, () -> next.processSnapshot(snapshot));
        return scheduleCall(call, bulk.calls.submitLossless(call));
    }

    private Priority priorityOf(Envelope envelope) {
        return QueuedMessage.isBulk(envelope) ? bulk : urgent;
    }

    /** @param dequeued completes when the call has run or has been dropped */
    private CompletionStage<Void> scheduleCall(Call call, CompletionStage<Void> dequeued) {
        dequeued.thenRun(() -> {
            if (!call.hasStarted) {
                endDropped(call);
            }
        });
        schedule();
        return call.result;
    }

    /** Runs a report before all queued messages. Reports are never dropped while the executor accepts tasks. */
    void report(Runnable report) {
        reports.add(report);
        schedule();
    }

    private void schedule() {
        if (isScheduled.get() || !isScheduled.compareAndSet(false, true)) {
            return;
        }
        if (SelectorThread.isCurrent()) {
            // Wake the executor once for all messages of this read.
            SelectorThread.defer(submit);
        } else {
            submit();
        }
    }

    private void submit() {
        try {
            executor.execute(turn);
        } catch (RuntimeException | Error e) {
            FatalErrors.report(e);
            log.warn(
                    "the callback executor rejected a task, so received messages are dropped: {}; close the transport"
                            + " before shutting down its executor",
                    Failures.brief(e));
            // Allow the next attempt first. A message that is queued in between is then either dropped or scheduled.
            isScheduled.set(false);
            urgent.calls.clear(DropReason.NO_NODE);
            bulk.calls.clear(DropReason.NO_NODE);
            discard(any -> true);
        }
    }

    private void runTurn() {
        try {
            long start = clock.getAsLong();
            boolean mayHaveMore;
            do {
                mayHaveMore = runReport() || runMessages(nextPriority(), start);
            } while (mayHaveMore && !isTurnOver(start));
        } finally {
            turns.incrementAndGet();
            isScheduled.set(false);
            scheduleIfReady();
        }
    }

    /**
     * An interrupt must reach the executor, and must not fail the next call. After the close, the executor may accept
     * no further task, so this one delivers the remaining reports.
     */
    private boolean isTurnOver(long startNanos) {
        return Interrupts.isSet() || (clock.getAsLong() - startNanos >= TURN_NANOS && !closed);
    }

    private void scheduleIfReady() {
        if (!reports.isEmpty() || urgent.hasMessages() || bulk.hasMessages()) {
            schedule();
        }
    }

    private boolean runReport() {
        Runnable report = reports.poll();
        if (report != null) {
            report.run();
        }
        return report != null;
    }

    /** Returns the priority of the next message, which is bulk if there is none. */
    private Priority nextPriority() {
        boolean isBulkOverdue = overtakes >= MAX_OVERTAKES && bulk.hasMessages();
        return urgent.hasMessages() && !isBulkOverdue ? urgent : bulk;
    }

    private void recordDelivery(Priority priority) {
        overtakes = priority.equals(urgent) && bulk.hasMessages() ? overtakes + 1 : 0;
    }

    private boolean runMessages(Priority priority, long startNanos) {
        priority.prefersCalls = !priority.prefersCalls;
        return (priority.prefersCalls && runCall(priority)) || runBatch(priority, startNanos) || runCall(priority);
    }

    /** Delivers one peer's messages until something else must come first. Returns false if none was ready. */
    private boolean runBatch(Priority priority, long startNanos) {
        PeerQueue queue = priority.ready.poll();
        if (queue == null) {
            return false;
        }
        List<PeerQueue.Item> batch = queue.take();
        int delivered = 0;
        CompletionStage<Void> accepted = ACCEPTED;
        try {
            while (delivered < batch.size() && !queue.isClosed()) {
                accepted = deliver(batch.get(delivered++).envelope());
                recordDelivery(priority);
                if (!Stages.isDone(accepted) || mustYield(priority) || isTurnOver(startNanos)) {
                    break;
                }
            }
        } finally {
            queue.finish(batch, delivered);
            accepted.whenComplete((done, failure) -> queue.release());
        }
        return true;
    }

    /** Returns whether something else comes before the rest of a batch. */
    private boolean mustYield(Priority priority) {
        boolean isOtherPriorityDue = priority.equals(bulk) ? urgent.hasMessages() : overtakes >= MAX_OVERTAKES;
        return isOtherPriorityDue || !reports.isEmpty() || priority.calls.messages() > 0;
    }

    private boolean runCall(Priority priority) {
        MessageQueue.Dequeued dequeued = priority.calls.messages() == 0 ? null : priority.calls.poll(0, true, null);
        if (dequeued == null) {
            return false;
        }
        try {
            run((Call) dequeued.takeMessages().get(0));
            recordDelivery(priority);
        } finally {
            dequeued.release();
        }
        return true;
    }

    private void run(Call call) {
        call.hasStarted = true;
        isProcessingSnapshot = call.envelope().message().getType() == MessageType.MsgSnap;
        CompletableFuture<Void> result = call.result;
        invoke(call.method).whenComplete((done, failure) -> {
            if (failure == null) {
                result.complete(null);
            } else {
                result.completeExceptionally(failure);
            }
        });
        isProcessingSnapshot = false;
    }

    /** Delivers a message that already counts as accepted, so its failure can only be logged and counted. */
    private CompletionStage<Void> deliver(Envelope envelope) {
        CompletionStage<Void> accepted = invoke(() -> next.process(envelope));
        if (Stages.isDone(accepted)) {
            return ACCEPTED;
        }
        MemberId peer = envelope.peer();
        MessageType type = envelope.message().getType();
        return accepted.whenComplete((done, failure) -> {
            if (failure != null) {
                var failed = new PeerEvent.ProcessFailed(Lane.of(type), type, Failures.cause(failure));
                peers.apply(peer).ifPresent(from -> from.events().emit(failed));
                FatalErrors.report(failed.cause());
            }
        });
    }

    private static CompletionStage<Void> invoke(Callable<CompletionStage<Void>> method) {
        try {
            return Objects.requireNonNull(method.call(), "RaftCallback.process returned null");
        } catch (Exception | Error e) {
            return CompletableFuture.failedStage(e);
        }
    }

    private void dropped(Envelope envelope, DropReason reason) {
        MessageType type = envelope.message().getType();
        peers.apply(envelope.peer()).ifPresent(from -> {
            if (envelope.group() == Envelope.NO_GROUP) {
                boolean isProposalsFull = type == MessageType.MsgProp && reason == DropReason.MEMORY_LIMIT;
                from.events()
                        .droppedReceived(Lane.of(type), envelope, isProposalsFull ? DropReason.PROPOSALS_FULL : reason);
            } else if (reason == DropReason.MEMORY_LIMIT) {
                from.streams().backlogFull(envelope);
            } else {
                from.events().droppedReceived(Lane.inGroup(type), envelope, reason);
            }
        });
    }

    /** A group's drop is reported like that of its backlog. A post or an upload must fail, so that its sender knows. */
    private static void endDropped(Call call) {
        MessageType type = call.envelope().message().getType();
        if (call.envelope().group() == Envelope.NO_GROUP || type == MessageType.MsgSnap) {
            call.result.completeExceptionally(
                    new RejectedExecutionException(type + " was dropped from the callback executor's queue"));
        } else {
            call.result.complete(null);
        }
    }

    private void discard(Predicate<MemberId> condition) {
        urgent.discard(condition);
        bulk.discard(condition);
    }

    /**
     * Frees the queues of removed peers, resubmits the reports that the executor has rejected, and warns if it makes no
     * progress. Called by the timer.
     */
    void check() {
        discard(peer -> peers.apply(peer).isEmpty());
        scheduleIfReady();
        long ended = turns.get();
        stalledChecks = isScheduled.get() && ended == checkedTurns && !isProcessingSnapshot ? stalledChecks + 1 : 0;
        checkedTurns = ended;
        if (stalledChecks == 0) {
            lastProgress = Instant.now();
        }
        if (stalledChecks == CallbackChain.STALL_CHECKS) {
            log.warn(
                    "the callback executor has not completed a call for {} s, so no message reaches Raft; a method"
                            + " must not wait for other members (return a stage instead), and the executor needs a"
                            + " free thread and must not discard tasks",
                    CallbackChain.STALL_SECONDS);
        }
    }

    /** Returns since when the executor has made no progress, if that counts as a mistake. Called by the timer. */
    Optional<Instant> stalledSince() {
        return stalledChecks >= CallbackChain.STALL_CHECKS ? Optional.of(lastProgress) : Optional.empty();
    }

    /** Drops all queued and later messages. A call in progress continues, and reports are still delivered. */
    void close() {
        closed = true;
        urgent.calls.close(null);
        bulk.calls.close(null);
        discard(any -> true);
    }
}
