package dev.rafthttp.sidecarclient;

import static dev.rafthttp.sidecarclient.Reports.LOG;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.concurrent.ContextLoader;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.CallbackNode;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Hello;
import dev.rafthttp.sidecarclient.internal.Endpoint;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RaftTransport} that reaches the peers through a sidecar process. Thread-safe.
 *
 * <pre>{@code
 * RaftTransport transport = SidecarClient.builder(URI.create("http://127.0.0.1:2381"), member, cluster)
 *         .callbackExecutor(raftThread)
 *         .build(callback);
 * transport.start();
 * }</pre>
 *
 * <p>The client keeps one session with the sidecar. If the session ends, or this process is suspended for 4 s, the
 * client discards its queues in both directions, reports the recipients as unreachable, and reconnects after 100 ms to
 * 1 s. Without a session, each message is dropped and reported. The membership is repeated for each new session.
 *
 * <p>Outbound MsgApps and MsgProps share a queue of 32 MiB; all other types have another, which is written first. A
 * MsgSnap may have any size. {@link #close} writes the queued messages for at most a second.
 *
 * <p>The client uses four daemon threads, and up to two more for each snapshot in flight. At most 32 transfers to a
 * member run at once; further ones wait. A snapshot that the recipient's node holds no longer counts. Returned futures
 * complete on the thread that calls the listener, so dependent actions must not block.
 */
public final class SidecarClient implements RaftTransport {
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration MIN_BACKOFF = Duration.ofMillis(100);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

    private final Hello identity;
    private final ThreadPoolExecutor threads;
    private final ThreadPoolExecutor reportThread;
    private final ClientSession.Context context;
    private final MemberTable peers;
    private final InboundSnapshots inboundSnapshots;
    private final OutboundSnapshots outboundSnapshots;
    private final ProblemTable problems = ProblemTable.of(this);
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    /** Guards writes to the following fields, and is notified when they change. */
    private final Object lock = new Object();

    @GuardedBy("lock") private boolean isStarted;

    private volatile boolean isStopped;

    /** The most recent session, which may still be connecting. */
    @GuardedBy("lock") private @Nullable ClientSession latest;

    private volatile @Nullable ClientSession connected;

    private SidecarClient(Builder builder, RaftCallback callback) {
        Endpoint endpoint = new Endpoint(builder.address, builder.token, builder.tls);
        Supervisor supervisor = new Supervisor(this::fail);
        ContextLoader loader = ContextLoader.current();
        ThreadFactory factory = task -> {
            Thread thread = new Thread(
                    loader.wrap(supervisor.wrap(() -> Interrupts.runAsOwner(task))),
                    "sidecar-client-" + builder.member);
            thread.setDaemon(true);
            return thread;
        };
        // A snapshot is reported even after close.
        RejectedExecutionHandler afterClose =
                (task, pool) -> factory.newThread(task).start();
        threads = new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, 10, SECONDS, new SynchronousQueue<>(), factory, afterClose);
        reportThread = new ThreadPoolExecutor(1, 1, 1, MILLISECONDS, new LinkedBlockingQueue<>(), factory);
        MemoryBudget memory = builder.memory.received().newView();
        CallbackNode callbacks = new CallbackNode(
                callback,
                Optional.ofNullable(builder.callbackExecutor),
                threads,
                supervisor::wrap,
                memory.ledger(),
                System::nanoTime);
        ScheduledExecutorService timer = new ScheduledThreadPoolExecutor(1, factory);
        RaftReports toRaft =
                RaftReports.on(callbacks.reportExecutor().orElse(Runnable::run), callbacks, new SystemScheduler(timer));
        Reports reports = new Reports(builder.member, toRaft, builder.listener, reportThread);
        peers = new MemberTable(builder.member, callbacks, reports);
        identity = Hello.newBuilder()
                .setMember(builder.member.value())
                .setCluster(builder.cluster.value())
                .setMerge(builder.merges)
                .build();
        context = new ClientSession.Context(
                endpoint,
                builder.member,
                callbacks,
                peers,
                memory,
                builder.memory,
                supervisor,
                reports,
                new RateLimitedLogger(SidecarClient.class),
                threads,
                timer,
                builder.clock);
        inboundSnapshots = new InboundSnapshots(context, builder.snapshotHandler, builder.snapshotReceiver);
        outboundSnapshots = new OutboundSnapshots(context);
    }

    /**
     * Returns a new builder.
     *
     * @param address the sidecar's {@code --listen-node} address: {@code http(s)://HOST:PORT} or {@code unix:/PATH}
     * @param member the local member ID
     * @param cluster the cluster ID
     */
    public static Builder builder(URI address, MemberId member, ClusterId cluster) {
        return new Builder(address, member, cluster);
    }

    @Override
    public void start() {
        synchronized (lock) {
            if (isStarted || isStopped) {
                throw new IllegalStateException("the sidecar client was already started or closed");
            }
            isStarted = true;
            problems.onChange(this::sendProblems);
            long interval = CallbackNode.CHECK_INTERVAL.toNanos();
            var unused = context.timer()
                    .scheduleWithFixedDelay(
                            context.supervisor().wrap(this::checkCallback), interval, interval, NANOSECONDS);
        }
        threads.execute(this::keepSession);
    }

    private void checkCallback() {
        ClientSession session = connected;
        context.callbacks().check(session == null ? Set.of() : session.inbox().senders());
    }

    private void keepSession() {
        inboundSnapshots.deleteLeftovers();
        Duration backoff = MIN_BACKOFF;
        String lastProblem = "";
        for (ClientSession session = nextSession(); session != null; session = nextSession()) {
            long start = System.nanoTime();
            boolean hasConnected = run(session);
            Exception cause = session.endCause();
            String problem = Failures.brief(cause);
            if (cause instanceof RaftTransportException permanent) {
                stop(permanent);
            } else if (hasConnected && !isStopped) {
                LOG.warn("disconnected from the sidecar at {}: {}; reconnecting", url(), problem);
            } else if (!problem.equals(lastProblem) && !isStopped) {
                LOG.warn("cannot connect to the sidecar at {}: {}; retrying", url(), problem);
            }
            lastProblem = hasConnected ? "" : problem;
            // A short session does not reset the delay, because two nodes may be replacing each other's sessions.
            if (hasConnected && System.nanoTime() - start > MAX_BACKOFF.toNanos()) {
                backoff = MIN_BACKOFF;
            }
            try {
                await(() -> false, backoff);
            } catch (InterruptedException e) {
                // Another thread interrupted this one, which closed the channel. The next session is unaffected.
                LOG.debug("the session thread was interrupted", e);
            }
            backoff = backoff.multipliedBy(2);
            if (backoff.compareTo(MAX_BACKOFF) > 0) {
                backoff = MAX_BACKOFF;
            }
        }
    }

    private @Nullable ClientSession nextSession() {
        synchronized (lock) {
            latest = isStopped ? null : new ClientSession(context);
            return latest;
        }
    }

    /** Runs a session to its end, and returns whether the sidecar accepted it. */
    private boolean run(ClientSession session) {
        Hello.Builder hello = identity.toBuilder();
        peers.attach(session).ifPresent(hello::setMembership);
        session.run(() -> session.open(hello.build()));
        if (session.hasEnded()) {
            return false;
        }
        LOG.info("member {} connected to the sidecar at {}", context.member(), url());
        setConnected(session);
        if (!problems.report().equals(ProblemTable.Report.NONE)) {
            sendProblems();
        }
        context.reports().toListener(SidecarListener::onConnect);
        session.run(() -> session.read(inboundSnapshots));
        setConnected(null);
        context.reports().toListener(listener -> listener.onDisconnect(session.endCause()));
        return true;
    }

    /** Sends the node's problems, if there is a session. The client stops once it can tell why the member stopped. */
    private void sendProblems() {
        ClientSession session = connected;
        if (session != null) {
            // Read this first, so that the frame contains the cause if the client stops.
            boolean hasMemberStopped = problems.report().stopCause().isPresent();
            session.send(problems);
            if (hasMemberStopped && !session.hasEnded()) {
                threads.execute(() -> stop(null));
            }
        }
    }

    private void setConnected(@Nullable ClientSession session) {
        synchronized (lock) {
            connected = session;
            lock.notifyAll();
        }
    }

    /** Waits until a condition holds, the client stops, or the timeout expires. */
    private void await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        long start = System.nanoTime();
        synchronized (lock) {
            long remaining = NANOSECONDS.convert(timeout);
            while (remaining > 0 && !isStopped && !condition.getAsBoolean()) {
                NANOSECONDS.timedWait(lock, remaining);
                remaining = NANOSECONDS.convert(timeout) - (System.nanoTime() - start);
            }
        }
    }

    @Override
    public void send(Message message) {
        // MemberId cannot represent 0. The sidecar drops and reports a message that is addressed to the local member.
        send(message.getTo() == 0 ? new Envelope(context.member(), Envelope.NO_GROUP, message) : Envelope.of(message));
    }

    @Override
    public void send(List<Message> messages) {
        messages.forEach(this::send);
    }

    @Override
    public void sendAll(List<Envelope> envelopes) {
        envelopes.forEach(this::send);
    }

    @Override
    public void send(Envelope envelope) {
        ClientSession session = connected;
        if (envelope.message().getType() == MessageType.MsgSnap) {
            outboundSnapshots.sendInline(session, envelope);
        } else if (isStopped) {
            LOG.debug("dropped a message to member {}: the sidecar client has stopped", envelope.peer());
        } else if (session == null) {
            context.reports().noSession(envelope.peer());
        } else {
            session.send(envelope);
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>The snapshot also fails if the session is absent or ends. Canceling the future cancels the transfer.
     */
    @Override
    public CompletableFuture<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        if (snapshot.message().getType() != MessageType.MsgSnap) {
            throw new IllegalArgumentException("cannot send " + LogText.type(snapshot.message()) + " as a snapshot");
        }
        return outboundSnapshots.send(connected, snapshot, data, false);
    }

    /**
     * Like {@link #sendSnapshot(Envelope, SnapshotSource)}, for data that can be read only once.
     *
     * @param data the stream. Closing it should interrupt a blocked read
     * @param size the size in bytes, or -1 if it is unknown
     */
    public CompletableFuture<Void> sendSnapshot(Envelope snapshot, InputStream data, long size) {
        return sendSnapshot(snapshot, new StreamSource(data, size));
    }

    /**
     * {@inheritDoc}
     *
     * <p>This also replaces the peers in the sidecar's options. If the sidecar rejects the change, as it does for more
     * than 256 peers, that is logged. Use {@link #setMembers} to get the result.
     */
    @Override
    public void setPeers(Map<MemberId, List<URI>> members) {
        peers.setPeers(members);
    }

    /**
     * Like {@link #setPeers}, but also replaces each member's role, name and dialect, and the removed members.
     *
     * @param members the voters and learners, which may include the local member
     * @param removed former members; see {@link #markRemoved}
     * @return a future that completes when the sidecar has applied the change, and thus not before there is a session.
     *     It fails with {@link IllegalArgumentException} while the membership has an invalid entry (the other entries
     *     still apply), and with {@link IllegalStateException} if the client stops first
     */
    public CompletableFuture<Void> setMembers(Collection<ClusterMember> members, Collection<MemberId> removed) {
        return peers.setMembers(members, removed);
    }

    /** Adds or replaces one member, for example to promote a learner. Otherwise behaves like {@link #setMembers}. */
    public CompletableFuture<Void> setMember(ClusterMember member) {
        return peers.setMember(member);
    }

    /**
     * Disconnects a peer. It may return, unless {@link RaftCallback#isIdRemoved} now returns true for it. Otherwise
     * behaves like {@link #setMembers}.
     */
    public CompletableFuture<Void> forgetPeer(MemberId id) {
        return peers.forget(id);
    }

    /**
     * Marks a member as removed from the cluster, so that the sidecar rejects it and tells it to stop. A node that
     * implements {@link RaftCallback#isIdRemoved} need not call this. Otherwise behaves like {@link #setMembers}.
     */
    public CompletableFuture<Void> markRemoved(MemberId id) {
        return peers.markRemoved(id);
    }

    /** Returns whether the client has a session. */
    public boolean isConnected() {
        return maxMessageBytes().isPresent();
    }

    /** Waits for a session. Returns false if the timeout expires or the client stops first. */
    public boolean awaitConnected(Duration timeout) throws InterruptedException {
        await(this::isConnected, timeout);
        return isConnected();
    }

    /**
     * Returns the sidecar's size limit for an encoded message other than MsgSnap, or empty without a session. A peer's
     * limit may be lower.
     */
    public OptionalLong maxMessageBytes() {
        ClientSession session = connected;
        return session == null || session.hasEnded()
                ? OptionalLong.empty()
                : OptionalLong.of(session.maxMessageBytes());
    }

    /**
     * Returns a future that completes when the client stops permanently. It completes normally after {@link #close},
     * and fails with {@link WrongSidecarException} or {@link RemovedMemberException} if the node must stop. A removal
     * is also reported through {@link RaftCallback#reportRemoved}.
     *
     * <p>It fails with another {@link RaftTransportException} if the client cannot continue after an error, such as an
     * {@link OutOfMemoryError}, which is then the cause. Restart the process, or build a new client.
     */
    public CompletableFuture<Void> stopped() {
        return stopped.copy();
    }

    @Override
    public void close() {
        context.callbacks().close();
        stop(null);
        if (!context.reports().isCurrentThread()) {
            // The caller may shut its executor down next, so submit the last reports first.
            CompletableFuture.allOf(outboundSnapshots.allReported(), stopped.exceptionally(failure -> null))
                    .completeOnTimeout(null, REPORT_TIMEOUT.toNanos(), NANOSECONDS)
                    .join();
            context.callbacks().flush(REPORT_TIMEOUT.toMillis());
        }
    }

    private void fail(RaftTransportException failure) {
        try {
            stop(failure);
            // An earlier attempt may have run out of memory halfway. Without pings, the session times out.
            context.timer().shutdownNow();
        } finally {
            // The thread that reports the stop may have failed too.
            stopped.completeExceptionally(failure);
        }
    }

    private void stop(@Nullable RaftTransportException failure) {
        ClientSession session;
        synchronized (lock) {
            if (isStopped) {
                return;
            }
            isStopped = true;
            problems.onChange(() -> {});
            session = latest;
            lock.notifyAll();
        }
        IllegalStateException cause = failure == null
                ? new IllegalStateException("the sidecar client is closed")
                : new IllegalStateException("the sidecar client has stopped: " + failure.getMessage(), failure);
        if (session != null && session == connected && failure == null) {
            session.close(cause);
        } else if (session != null) {
            session.end(cause);
        }
        peers.stop(cause);
        if (failure instanceof WrongSidecarException || failure instanceof RemovedMemberException) {
            LOG.error("the sidecar at {} rejected member {}: {}", url(), context.member(), failure.getMessage());
        } else if (failure != null) {
            LOG.error("stopped the sidecar client of member {}", context.member(), failure);
        }
        if (failure instanceof RemovedMemberException removed) {
            context.reports().toRaft(raft -> raft.removed(removed));
        }
        context.reports().execute(() -> Stages.complete(stopped, failure));
        context.timer().shutdownNow();
        threads.shutdown();
        // Later reports must stay in order, so keep the queue, and let its thread exit whenever it is idle.
        reportThread.allowCoreThreadTimeOut(true);
    }

    private URI url() {
        return context.endpoint().url();
    }

    @Override
    public String toString() {
        return "sidecar " + url() + (isConnected() ? ", connected" : ", not connected");
    }

    /** Builds a {@link SidecarClient}. Not thread-safe. */
    public static final class Builder {
        private final URI address;
        private final MemberId member;
        private final ClusterId cluster;
        private @Nullable Executor callbackExecutor;
        private @Nullable SnapshotReceiver snapshotReceiver;
        private Endpoint.@Nullable Credential<String> token;
        private Endpoint.@Nullable Credential<SSLContext> tls;
        private @Nullable SnapshotHandler snapshotHandler;
        private SidecarListener listener = new SidecarListener() {};
        private MemoryLimits memory = MemoryLimits.DEFAULT;
        private boolean merges;
        private LongSupplier clock = new BootClock();

        private Builder(URI address, MemberId member, ClusterId cluster) {
            this.address = address;
            this.member = member;
            this.cluster = cluster;
        }

        /**
         * Runs the callback on the node's own executor, as {@link RaftCallback} describes. By default, it runs on the
         * client's threads, and must not block.
         *
         * @param executor usually the single thread that runs Raft
         */
        public Builder callbackExecutor(Executor executor) {
            callbackExecutor = Objects.requireNonNull(executor, "executor");
            return this;
        }

        /**
         * Gives this client a memory budget of its own for all waiting messages. Each of the two send queues gets a
         * quarter, up to 32 MiB, and received messages get the rest. A proposal or a group's message that has to wait
         * and does not fit is dropped, however often Raft resends it, so allow at least eight times the largest message.
         *
         * <p>By default, each send queue holds 32 MiB, and so do the forwarded proposals that wait for the node. All
         * received messages count toward the budget that the transports in this JVM share, which only stalled groups
         * can fill: half the maximum heap size, or less for heaps below 128 MiB.
         *
         * <p>Received snapshots that the client reads into memory have a separate total of {@code bytes}. Its
         * default and maximum is half of the shared budget. A snapshot counts until its callback's stage completes.
         * Further ones wait in order of arrival, and one that exceeds the total is read when no other is in memory.
         *
         * @param bytes from 1 MiB to the size of that shared budget
         * @throws IllegalArgumentException if {@code bytes} is out of range
         */
        public Builder maxMemoryBytes(long bytes) {
            memory = MemoryLimits.of(MemoryBudget.checkSize(bytes));
            return this;
        }

        /** Sets the source of the token in the sidecar's {@code --node-token-file}. Called for each connection. */
        public Builder token(Supplier<String> nodeToken) {
            token = nodeToken::get;
            return this;
        }

        /**
         * Sets the token file, which is reread for each connection.
         *
         * @throws UncheckedIOException if the file cannot be read or contains no valid token
         */
        public Builder tokenFile(Path file) {
            token = checked(
                    "token file " + file,
                    () -> Endpoint.checkToken(new String(Files.readAllBytes(file), StandardCharsets.UTF_8)));
            return this;
        }

        /**
         * Sets the CAs that verify an {@code https} sidecar. The default is the JVM's trust store.
         *
         * @param file one or more PEM certificates, which are reread for each connection
         * @throws UncheckedIOException if the file cannot be read or is invalid
         */
        public Builder trustedCaFile(Path file) {
            tls = checked("CA file " + file, () -> Endpoint.trusting(file));
            return this;
        }

        /** Sets the TLS context, instead of {@link #trustedCaFile}. The host name is always verified. */
        public Builder sslContext(SSLContext sslContext) {
            tls = () -> sslContext;
            return this;
        }

        private static <T> Endpoint.Credential<T> checked(String name, Endpoint.Credential<T> credential) {
            try {
                credential.load();
                return credential;
            } catch (IOException e) {
                throw new UncheckedIOException("cannot load " + name + ": " + Failures.brief(e), e);
            }
        }

        /**
         * Sets whether the sidecar may merge consecutive MsgApp and MsgAppResp messages, which must then mean what they
         * do in go.etcd.io/raft. The default is false.
         */
        public Builder merge(boolean enabled) {
            merges = enabled;
            return this;
        }

        /** Sets the listener for sessions, losses and the sidecar's shutdown. These are logged in any case. */
        public Builder listener(SidecarListener events) {
            listener = events;
            return this;
        }

        /**
         * Sets the receiver that stores incoming snapshot data, as in the library. Without a receiver or a {@link
         * #snapshotHandler}, the client puts the data into the message's {@code snapshot.data}, and rejects the
         * snapshot if that field is in use. Data in a message is limited to half of the heap, and to 2 GiB.
         *
         * @param receiver the receiver, usually a {@link dev.rafthttp.spi.FileSnapshotStore}
         */
        public Builder snapshotReceiver(SnapshotReceiver receiver) {
            snapshotReceiver = Objects.requireNonNull(receiver, "receiver");
            return this;
        }

        /** Sets a handler that reads snapshot data as a stream. It saves the file of a {@link #snapshotReceiver}. */
        public Builder snapshotHandler(SnapshotHandler handler) {
            snapshotHandler = handler;
            return this;
        }

        /** Sets the clock that detects a suspension of the process. Visible for testing. */
        Builder clock(LongSupplier nanos) {
            clock = nanos;
            return this;
        }

        /**
         * Returns a new, unstarted client.
         *
         * @param callback receives the messages and reports
         * @throws IllegalArgumentException if the address is invalid, TLS is configured but the address is not {@code
         *     https}, or there is both a snapshot receiver and a snapshot handler
         */
        public SidecarClient build(RaftCallback callback) {
            if (snapshotReceiver != null && snapshotHandler != null) {
                throw new IllegalArgumentException("set either snapshotReceiver or snapshotHandler, not both");
            }
            return new SidecarClient(this, Objects.requireNonNull(callback, "callback"));
        }
    }
}
