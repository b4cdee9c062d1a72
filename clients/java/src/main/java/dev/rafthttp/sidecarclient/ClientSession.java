package dev.rafthttp.sidecarclient;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.CallbackNode;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.Problems;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Welcome;
import dev.rafthttp.sidecarclient.internal.Connection;
import dev.rafthttp.sidecarclient.internal.Endpoint;
import dev.rafthttp.sidecarclient.internal.Frames;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * One session with the sidecar. Thread-safe.
 *
 * <p>The thread that calls {@link #open} and {@link #read} passes the messages to the {@link SessionInbox}. Another
 * thread writes, and the timer pings. Every failure leads to {@link #end}, which releases all of them.
 */
@SuppressWarnings("UndefinedEquals") // Futures are compared by identity.
final class ClientSession {
    private static final int CONNECT_TIMEOUT_SECONDS = 5;

    /** The limit for silence and for a suspension of this process. The sidecar uses the same. */
    private static final int TIMEOUT_SECONDS = 4;

    private static final FromNode PING =
            FromNode.newBuilder().setPing(Ping.getDefaultInstance()).build();

    private final Context context;
    private final Connection connection;

    /** Holds suppliers, so that messages are encoded on the writer's thread and not on Raft's. */
    private final MessageQueues<Supplier<FromNode>> outbox;

    private final SessionInbox inbox;
    private final Set<MemberId> recipients = ConcurrentHashMap.newKeySet();
    private final Queue<CompletableFuture<Result>> membershipResults = new ConcurrentLinkedQueue<>();
    private final Set<CompletableFuture<?>> operations = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Exception> ended = new CompletableFuture<>();
    private final AtomicBoolean areProblemsQueued = new AtomicBoolean();
    private volatile CompletableFuture<?> lastMembershipResult = CompletableFuture.completedFuture(null);
    private volatile CompletableFuture<Void> pause = new CompletableFuture<>();
    private volatile Welcome welcome = Welcome.getDefaultInstance();
    private volatile long lastTickNanos;
    private volatile boolean isOpen;
    private volatile boolean isClosing;

    /** Accessed only by the timer. */
    private int silentTicks;

    /** The state that all sessions of a client share. The timer never runs the application's code. */
    record Context(
            Endpoint endpoint,
            MemberId member,
            CallbackNode callbacks,
            MemberTable members,
            MemoryBudget memory,
            MemoryLimits limits,
            Supervisor supervisor,
            Reports reports,
            RateLimitedLogger deliveryLog,
            Executor threads,
            ScheduledExecutorService timer,
            LongSupplier clock) {
        /** Returns the cause of a goodbye, or throws it if the client must stop. */
        IOException goodbye(Goodbye goodbye) {
            return switch (goodbye.getReason()) {
                case REASON_WRONG_MEMBER -> throw new WrongSidecarException(goodbye.getDetail());
                case REASON_REMOVED -> throw new RemovedMemberException(member, goodbye.getDetail());
                default -> new IOException("closed by the sidecar: " + goodbye.getDetail());
            };
        }
    }

    /** A task that may block or throw. */
    interface Task {
        void run() throws Exception;
    }

    ClientSession(Context context) {
        this.context = context;
        connection = Connection.forSession(context.endpoint, context::goodbye);
        outbox = new MessageQueues<>(context.limits.sendQueueBytes());
        inbox = new SessionInbox(context, this::isLive);
    }

    SessionInbox inbox() {
        return inbox;
    }

    /** Connects, and waits for the sidecar's Welcome. */
    void open(Hello hello) throws IOException {
        Runnable timeout = () -> end(new SocketTimeoutException("no session after " + CONNECT_TIMEOUT_SECONDS + " s"));
        Future<?> deadline = context.timer.schedule(context.supervisor.wrap(timeout), CONNECT_TIMEOUT_SECONDS, SECONDS);
        try {
            connection.open();
            // The Hello counts as the first ping, so that a suspension during the handshake ends the session too.
            lastTickNanos = context.clock.getAsLong();
            connection.writeAndFlush(FromNode.newBuilder().setHello(hello));
            welcome = connection.expect(ToNode.FrameCase.WELCOME).getWelcome();
        } finally {
            deadline.cancel(false);
        }
        connection.allowMessages(welcome);
        long now = context.clock.getAsLong();
        if (!isLive(now)) {
            return;
        }
        lastTickNanos = now;
        isOpen = true;
        Future<?> ticks = context.timer.scheduleWithFixedDelay(context.supervisor.wrap(this::tick), 1, 1, SECONDS);
        ended.thenRun(() -> ticks.cancel(false));
        context.threads.execute(() -> run(this::write));
    }

    /** Runs a task, and ends the session if it fails. */
    void run(Task task) {
        try {
            task.run();
        } catch (IOException e) {
            checkSuspension();
            end(e);
        } catch (Exception e) {
            end(e);
        } catch (Throwable e) {
            Reports.LOG.error("the session with the sidecar failed", e);
            end(new IOException(e));
        }
    }

    /** Runs a task of a snapshot transfer on its own thread, and fails the transfer if the task throws. */
    void start(CompletableFuture<Void> transfer, Task task) {
        if (transfer.isDone()) {
            return;
        }
        context.threads.execute(() -> {
            try {
                task.run();
            } catch (Throwable e) {
                checkSuspension();
                transfer.completeExceptionally(Failures.cause(e));
            }
        });
    }

    Welcome welcome() {
        return welcome;
    }

    long maxMessageBytes() {
        return Connection.maxMessageBytes(welcome);
    }

    /** Queues a message, or reports it as lost. */
    void send(Envelope envelope) {
        MessageType type = envelope.message().getType();
        recipients.add(envelope.peer());
        if (!outbox.offer(
                () -> FromNode.newBuilder().setMessage(Frames.encode(envelope)).build(),
                MessageQueues.weight(envelope.message()),
                type != MessageType.MsgApp && type != MessageType.MsgProp)) {
            if (isClosing || hasEnded()) {
                context.reports.noSession(envelope.peer());
            } else {
                context.reports.queueFull(envelope, context.limits.sendQueueBytes());
            }
        }
    }

    void send(Membership membership) {
        outbox.offer(() -> FromNode.newBuilder().setMembership(membership).build(), 0, true);
    }

    /** Queues the node's problems. They are read when they are written, so a burst of changes needs one frame. */
    void send(ProblemTable problems) {
        if (!areProblemsQueued.getAndSet(true)) {
            outbox.offer(() -> dequeueProblems(problems), 0, true);
        }
    }

    private FromNode dequeueProblems(ProblemTable problems) {
        areProblemsQueued.set(false);
        ProblemTable.Report report = problems.report();
        Problems.Builder frame = Problems.newBuilder().addAllReplicas(report.replicas());
        report.stopCause().ifPresent(frame::setStopCause);
        return FromNode.newBuilder().setProblems(frame).build();
    }

    /** Returns the result of the next membership that is sent. */
    CompletableFuture<Result> expectResult() {
        CompletableFuture<Result> result = newOperation();
        if (!result.isDone()) {
            membershipResults.add(result);
        }
        lastMembershipResult = result;
        return result;
    }

    CompletableFuture<?> lastMembershipResult() {
        return lastMembershipResult;
    }

    /** Returns a future that fails when the session ends, unless it has been completed before. */
    <T> CompletableFuture<T> newOperation() {
        CompletableFuture<T> operation = new CompletableFuture<>();
        operations.add(operation);
        operation.whenComplete((value, failure) -> operations.remove(operation));
        if (hasEnded()) {
            abort(operation);
        }
        return operation;
    }

    private void abort(CompletableFuture<?> operation) {
        Exception cause = ended.join();
        operation.completeExceptionally(
                new IOException("the session with the sidecar ended: " + Failures.brief(cause), cause));
    }

    private void write() throws IOException, InterruptedException {
        for (Supplier<FromNode> frame = outbox.take(); frame != null; frame = outbox.take()) {
            for (; frame != null; frame = outbox.poll()) {
                connection.write(frame.get());
            }
            connection.flush();
        }
        // The sidecar now reads the rest and closes. Closing here could reset the connection and discard that data.
        connection.shutdownOutput();
    }

    private void tick() {
        long now = context.clock.getAsLong();
        if (!isLive(now)) {
            return;
        }
        lastTickNanos = now;
        // Count ticks. After a stall of this process, a read may seem to have waited although input has arrived.
        silentTicks = connection.silentNanos() >= SECONDS.toNanos(1) ? silentTicks + 1 : 0;
        if (silentTicks >= TIMEOUT_SECONDS) {
            end(new SocketTimeoutException("no data from the sidecar for " + TIMEOUT_SECONDS + " s"));
        }
        outbox.offer(() -> PING, 0, true);
    }

    /** Returns whether a received message may still be delivered. Ends the session if the process was suspended. */
    private boolean isLive() {
        return isLive(context.clock.getAsLong()) && !isClosing;
    }

    /** Ends the session if the process was suspended. Call it on an I/O error, which is then only a consequence. */
    void checkSuspension() {
        if (isOpen) {
            isLive(context.clock.getAsLong());
        }
    }

    private boolean isLive(long now) {
        long stalledNanos = now - lastTickNanos;
        if (stalledNanos >= SECONDS.toNanos(TIMEOUT_SECONDS)) {
            end(new IOException("this process was suspended or stalled for " + stalledNanos / 1_000_000 + " ms"));
        }
        return !hasEnded();
    }

    /** Dispatches the sidecar's frames until the session ends. */
    void read(InboundSnapshots snapshots) throws IOException {
        boolean isDraining = false;
        while (!hasEnded()) {
            ToNode frame = connection.read();
            switch (frame.getFrameCase()) {
                case MESSAGE -> receive(frame.getMessage());
                case SNAPSHOT_OFFER -> snapshots.fetch(this, frame.getSnapshotOffer());
                case LOSS -> {
                    var loss = frame.getLoss();
                    context.reports.loss(
                            new Loss(loss.getMember(), loss.getGroupsList(), loss.getReason(), loss.getDetail()));
                }
                case DOWN -> reportDown(frame.getDown().getMember());
                case MEMBERSHIP_RESULT -> {
                    CompletableFuture<Result> expected = membershipResults.poll();
                    if (expected != null) {
                        expected.complete(frame.getMembershipResult());
                    }
                }
                case DRAINING -> {
                    if (!isDraining) {
                        isDraining = true;
                        Duration grace = Duration.ofMillis(
                                Frames.atMost(frame.getDraining().getGraceMillis(), Integer.MAX_VALUE));
                        Reports.LOG.info("the sidecar is shutting down within {} ms", grace.toMillis());
                        context.reports.toListener(listener -> listener.onDraining(grace));
                    }
                }
                case GOODBYE -> throw context.goodbye(frame.getGoodbye());
                default -> {}
            }
        }
    }

    private void reportDown(long member) {
        if (member != 0) {
            inbox.reportDown(new MemberId(member));
        }
    }

    private void receive(RaftMessage frame) throws IOException {
        Envelope envelope;
        try {
            envelope = Frames.decode(frame);
        } catch (InvalidProtocolBufferException e) {
            context.deliveryLog.warn("dropped a message from member {}: {}", Frames.sender(frame), Failures.brief(e));
            return;
        }
        if (envelope.message().getType() == MessageType.MsgSnap) {
            context.deliveryLog.warn("dropped a MsgSnap from member {}: it arrived without its data", envelope.peer());
        } else if (!context.members.isFromRemoved(envelope)) {
            pauseUntil(inbox.dispatch(envelope));
        }
    }

    /** Waits for a stage, unless the session is closing, for which this thread must read to its end. */
    private void pauseUntil(CompletionStage<Void> accepted) {
        if (!accepted.equals(RaftCallback.ACCEPTED)) {
            CompletableFuture<Void> resumed = new CompletableFuture<>();
            accepted.thenRun(() -> resumed.complete(null));
            pause = resumed;
            if (!isClosing) {
                await(resumed);
            }
        }
    }

    /** @throws CompletionException if the stage fails or the session ends first */
    void await(CompletionStage<Void> stage) {
        if (!stage.equals(RaftCallback.ACCEPTED)) {
            CompletableFuture<Void> operation = newOperation();
            stage.whenComplete((done, failure) -> Stages.complete(operation, failure));
            operation.join();
        }
    }

    /** Writes what is queued, for at most a second, and then ends the session. */
    void close(Exception cause) {
        isClosing = true;
        inbox.close();
        pause.complete(null);
        outbox.close();
        ended.copy().completeOnTimeout(cause, 1, SECONDS).join();
        end(cause);
    }

    boolean hasEnded() {
        return ended.isDone();
    }

    /** Ends the session without blocking, unless it has already ended. */
    void end(Exception cause) {
        if (ended.complete(cause)) {
            connection.close();
            outbox.discard();
            inbox.close();
            operations.forEach(this::abort);
            if (!isClosing) {
                recipients.forEach(context.reports::noSession);
            }
        }
    }

    /** Waits for the session to end, and returns the cause. */
    Exception endCause() {
        return ended.join();
    }
}
