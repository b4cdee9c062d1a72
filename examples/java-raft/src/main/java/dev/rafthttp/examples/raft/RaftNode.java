package dev.rafthttp.examples.raft;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins {@link Raft} to a transport, a disk and a state machine. Thread-safe.
 *
 * <p>One thread, the Raft thread, owns all the state. Each message, report, tick or proposal changes Raft only in
 * memory, and schedules a {@link #flush}. That runs after the events that are already waiting, so they share one sync.
 *
 * @param <R> the result of a command
 */
public final class RaftNode<R extends @Nullable Object> implements AutoCloseable {
    /** A command is never split, so it must fit into one append. */
    public static final int MAX_COMMAND_BYTES = 64 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    /** Builds the node's transport: the library, a sidecar's client, or a test double. */
    @FunctionalInterface
    public interface TransportFactory {
        /** Returns an unstarted transport with the given {@code callbackExecutor} and {@code snapshotReceiver}. */
        RaftTransport build(RaftCallback callback, Executor callbackExecutor, SnapshotReceiver snapshotReceiver);
    }

    interface Task {
        void run() throws IOException;
    }

    /** Identifies an entry. Another leader may commit a different one at the same index, but not in the same term. */
    private record EntryId(long term, long index) {}

    private final Config config;
    private final StateMachine<R> stateMachine;
    private final Storage storage;
    private final SnapshotTimer snapshotTimer;
    private final Raft raft;
    private final RaftTransport transport;
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor(this::newRaftThread);
    private final AtomicBoolean isStopping = new AtomicBoolean();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final Proposals<R> proposals = new Proposals<>();
    private volatile @Nullable Thread raftThread;

    /** The leader as of the last flush, for threads that may not ask Raft. */
    private volatile @Nullable MemberId leader;

    // Confined to the Raft thread.
    private final Map<EntryId, CompletableFuture<R>> appended = new HashMap<>();
    private long appliedIndex;
    private long bytesSinceSnapshot;
    private boolean isSnapshotDamaged;
    private boolean isFlushScheduled;

    /**
     * Loads the member's state. The node is idle until {@link #start}.
     *
     * @param directory holds the log and the snapshots. It is created if necessary
     * @throws IOException if the directory cannot be used, another process is using it, or its files are damaged
     */
    public RaftNode(Config config, Path directory, StateMachine<R> stateMachine, TransportFactory transports)
            throws IOException {
        this.config = config;
        this.stateMachine = stateMachine;
        snapshotTimer = new SnapshotTimer(config, System::nanoTime);
        storage = new Storage(directory);
        try {
            raft = new Raft(config, storage, new Random());
            transport = transports.build(new Callback(), executor, storage.snapshots());
        } catch (Throwable e) {
            storage.close();
            throw e;
        }
    }

    private Thread newRaftThread(Runnable work) {
        Thread thread = new Thread(work, "raft-" + config.id());
        raftThread = thread;
        return thread;
    }

    /**
     * Starts the node, without waiting for the other members. Call it once, and close the node even if it throws.
     *
     * @throws java.io.UncheckedIOException if the transport cannot bind its address
     */
    public void start() {
        transport.setPeers(config.members());
        transport.start();
        // A fixed rate would run all the missed ticks in a row after a slow sync, and so start an election.
        executor.scheduleWithFixedDelay(this::tick, 0, config.tick().toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Runs on the Raft thread. Tests call it instead of waiting for the timer. */
    void tick() {
        handle(raft::tick);
    }

    /**
     * Replicates a command, without blocking.
     *
     * @param command from 1 to {@link #MAX_COMMAND_BYTES} bytes
     * @return a future for the result of {@link StateMachine#apply} on this member. It usually completes on the Raft
     *     thread, so its dependent actions must not block. It fails with {@link NotAppendedException} if this member is
     *     not the leader, has too many uncommitted bytes or has stopped. It fails with {@link OutcomeUnknownException}
     *     if this member loses its leadership or stops before it has applied the command
     * @throws IllegalArgumentException if the command is empty or too large
     */
    public CompletableFuture<R> propose(ByteString command) {
        if (command.isEmpty() || command.size() > MAX_COMMAND_BYTES) {
            throw new IllegalArgumentException(
                    "a command must have 1 to " + MAX_COMMAND_BYTES + " bytes, but has " + command.size());
        }
        CompletableFuture<R> proposal = new CompletableFuture<>();
        if (!proposals.tryAdd(proposal, command)) {
            return CompletableFuture.failedFuture(new NotAppendedException(
                    "member " + config.id() + " has reached its limit of " + Proposals.MAX_BYTES + " uncommitted bytes",
                    leader));
        }
        try {
            // Checked after tryAdd, so that a concurrent close finds every proposal that passes.
            if (isStopping.get()) {
                proposals.fail(proposal, hasStopped());
            } else {
                executor.execute(() -> handle(() -> append(command, proposal)));
            }
        } catch (RejectedExecutionException e) {
            proposals.fail(proposal, hasStopped());
        }
        return proposal;
    }

    private void append(ByteString command, CompletableFuture<R> proposal) {
        if (raft.isLeader()) {
            appended.put(new EntryId(storage.term(), storage.lastIndex() + 1), proposal);
            raft.propose(command);
        } else {
            proposals.fail(
                    proposal, new NotAppendedException("member " + config.id() + " is not the leader", raft.leader()));
        }
    }

    private NotAppendedException hasStopped() {
        return new NotAppendedException("member " + config.id() + " has stopped", null);
    }

    /** The transport calls these methods on the Raft thread. */
    private final class Callback implements RaftCallback {
        /** Also receives each MsgSnap, whose data the transport has already stored in the node's snapshot store. */
        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            handle(() -> raft.step(envelope.message()));
            return ACCEPTED;
        }

        @Override
        public void reportUnreachable(MemberId peer) {
            handle(() -> raft.reportUnreachable(peer.value()));
        }

        @Override
        public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
            handle(() -> raft.reportSnapshot(snapshot.message(), status == SnapshotStatus.FINISH));
        }

        @Override
        public void reportRemoved(RemovedMemberException cause) {
            stop(cause);
        }
    }

    private void handle(Task event) {
        runOrStop(() -> {
            event.run();
            if (!isFlushScheduled) {
                isFlushScheduled = true;
                executor.execute(() -> runOrStop(this::flush));
            }
        });
    }

    /**
     * Stops the node if a task fails, because its memory may then differ from its disk. Left alone, the transport would
     * log the exception and deliver the next message, and the executor would silently cancel all later ticks.
     */
    private void runOrStop(Task task) {
        try {
            if (!isStopping.get()) {
                task.run();
            }
        } catch (Throwable e) { // A state machine in Kotlin, for example, can throw any checked exception.
            stop(e);
        }
    }

    /** Syncs before it sends, because a vote or an acknowledgement promises that its state survives a crash. */
    private void flush() throws IOException {
        isFlushScheduled = false;
        leader = raft.leader();
        storage.sync();
        send(raft.advance());
        applyCommitted();
        if (!raft.isLeader()) {
            failAppended("is no longer the leader");
        }
        if (isSnapshotDue()) {
            snapshotTimer.time("saved", appliedIndex, this::takeSnapshot);
        }
    }

    private void takeSnapshot() throws IOException {
        storage.compact(appliedIndex, stateMachine, config.snapshotEvery() / 2, config.snapshotEveryBytes() / 2);
        bytesSinceSnapshot = 0;
        isSnapshotDamaged = false;
    }

    private boolean isSnapshotDue() {
        return appliedIndex - storage.snapshot().getIndex() >= config.snapshotEvery()
                || bytesSinceSnapshot >= config.snapshotEveryBytes()
                || isSnapshotDamaged;
    }

    private void send(List<Message> messages) {
        List<Message> batch = new ArrayList<>();
        for (Message message : messages) {
            if (message.getType() == MessageType.MsgSnap) {
                sendSnapshot(message);
            } else {
                batch.add(message);
            }
        }
        transport.send(batch);
    }

    private void sendSnapshot(Message message) {
        try {
            snapshotTimer.time(
                    "verified", storage.snapshot().getIndex(), () -> SnapshotFiles.verify(storage.snapshotFile()));
        } catch (IOException e) {
            // The follower would reject this file every time, and this member could not restart from it either.
            LOG.warn("member {} cannot send its snapshot; taking a new one", config.id(), e);
            isSnapshotDamaged = true;
            raft.reportSnapshot(message, false);
            return;
        }
        // This opens the file, which a compaction may then delete. The result arrives in reportSnapshot.
        transport.sendSnapshot(Envelope.of(message), SnapshotSource.of(storage.snapshotFile()));
    }

    private void applyCommitted() throws IOException {
        // The snapshot is ahead after a restart, or when the leader has sent one.
        if (appliedIndex < storage.snapshot().getIndex()) {
            appliedIndex = storage.snapshot().getIndex();
            bytesSinceSnapshot = 0;
            snapshotTimer.time(
                    "restored", appliedIndex, () -> storage.snapshots().restore(storage.snapshot(), stateMachine));
        }
        while (appliedIndex < raft.commitIndex()) {
            Entry entry = storage.entry(++appliedIndex);
            bytesSinceSnapshot += Storage.sizeOf(entry.getData());
            // Each leader begins its term with an empty entry.
            if (!entry.getData().isEmpty()) {
                R result = stateMachine.apply(appliedIndex, entry.getData());
                CompletableFuture<R> proposal = appended.remove(new EntryId(entry.getTerm(), appliedIndex));
                if (proposal != null) {
                    proposals.complete(proposal, result);
                }
            }
        }
    }

    private void failAppended(String reason) {
        for (CompletableFuture<R> proposal : appended.values()) {
            proposals.fail(proposal, new OutcomeUnknownException("member " + config.id() + " " + reason));
        }
        appended.clear();
    }

    /** Returns a future that completes when the node has released its resources. It fails with what stopped the node. */
    public CompletableFuture<Void> stopped() {
        return stopped.copy();
    }

    /**
     * Stops the node as a crash would: what it has not synced is lost. Idempotent. Waits up to 10 s for the node to
     * stop, except on the Raft thread, which cannot wait for itself. {@link #stopped} reveals whether it has.
     */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /** The Raft thread may never return: a disk can hang, and {@code System.exit} waits for a hook that closes. */
    void close(Duration timeout) {
        stop(null);
        if (Thread.currentThread().equals(raftThread)) {
            return;
        }
        boolean hasStopped = stopped.handle((result, failure) -> true)
                .completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        if (!hasStopped) {
            LOG.warn("member {} has not stopped within {} ms", config.id(), timeout.toMillis());
            proposals.failAll(new OutcomeUnknownException("member " + config.id() + " was closed"));
        }
    }

    private void stop(@Nullable Throwable failure) {
        if (isStopping.compareAndSet(false, true)) {
            executor.execute(() -> release(failure));
        }
    }

    private void release(@Nullable Throwable failure) {
        Throwable cause = failure;
        try (storage) {
            // Close the transport before its executor, which receives the last reports.
            transport.close();
        } catch (Throwable e) {
            cause = failure == null ? e : failure;
        }
        executor.shutdown();
        failAppended("has stopped");
        proposals.failAll(hasStopped());
        if (cause == null) {
            stopped.complete(null);
        } else {
            stopped.completeExceptionally(cause);
        }
    }
}
