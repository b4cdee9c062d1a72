package dev.rafthttp.sidecarclient;

import static dev.rafthttp.session.Member.Status.STATUS_FORGOTTEN;
import static dev.rafthttp.session.Member.Status.STATUS_REMOVED;
import static dev.rafthttp.sidecarclient.Reports.LOG;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.Interrupts;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Hello;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Connects a Raft node to its peers through a sidecar process. Thread-safe.
 *
 * <p>The client keeps one session with the sidecar. If the session ends, or this process is suspended for 4 s, the
 * client discards its queues in both directions, reports the recipients as unreachable, and reconnects after 100 ms to
 * 1 s. It uses five daemon threads, and up to two more for each snapshot in flight. At most 32 transfers to a member
 * run at once; further ones wait. A snapshot that the recipient's node holds no longer counts. Returned futures
 * complete on the thread that calls the reports, so dependent actions must not block.
 */
public final class SidecarClient implements AutoCloseable {
    private static final Duration MIN_BACKOFF = Duration.ofMillis(100);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

    private final Hello identity;
    private final ThreadPoolExecutor threads;
    private final ThreadPoolExecutor reportThread;
    private final ClientSession.Context context;
    private final MemberTable peers;
    private final Snapshots snapshots;
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    /** Guards writes to the following fields, and is notified when they change. */
    private final Object lock = new Object();

    @GuardedBy("lock") private boolean isStarted;

    private volatile boolean isStopped;

    /** The most recent session, which may still be connecting. */
    @GuardedBy("lock") private @Nullable ClientSession latest;

    private volatile @Nullable ClientSession connected;

    private SidecarClient(Builder builder) {
        Endpoint endpoint = new Endpoint(builder.address, builder.token, builder.tls);
        ThreadFactory factory = task -> {
            Thread thread = new Thread(() -> Interrupts.runAsOwner(task), "sidecar-client-" + builder.member);
            thread.setDaemon(true);
            return thread;
        };
        // A snapshot is reported even after close.
        RejectedExecutionHandler afterClose =
                (task, pool) -> factory.newThread(task).start();
        threads = new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, 10, SECONDS, new SynchronousQueue<>(), factory, afterClose);
        reportThread = new ThreadPoolExecutor(1, 1, 0, SECONDS, new LinkedBlockingQueue<>(), factory, afterClose);
        Reports reports = new Reports(builder.member, builder.callback, builder.listener, reportThread);
        identity = Hello.newBuilder()
                .setMember(builder.member.value())
                .setCluster(builder.cluster.value())
                .setMerge(builder.merges)
                .build();
        context = new ClientSession.Context(
                endpoint,
                builder.member,
                builder.callback,
                reports,
                new RateLimitedLogger(SidecarClient.class),
                threads,
                new ScheduledThreadPoolExecutor(1, factory),
                builder.clock);
        peers = new MemberTable(reports);
        snapshots = new Snapshots(context, builder.snapshotHandler);
    }

    /**
     * Returns a new builder.
     *
     * @param address the sidecar's {@code --listen-node} address: {@code http(s)://HOST:PORT} or {@code unix:/PATH}
     * @param member the local member ID
     * @param cluster the cluster ID
     * @param callback receives messages and reports, as it does from the library. An incomplete stage from {@link
     *     RaftCallback#process} delays all later messages, except that a MsgProp delays only later proposals. The
     *     client does not wait for the stage of a group's message, so a node with groups needs its own bounded queue
     *     per group. {@code isIdRemoved} is never called; see {@link #removePeer}
     */
    public static Builder builder(URI address, MemberId member, ClusterId cluster, RaftCallback callback) {
        return new Builder(address, member, cluster, callback);
    }

    /**
     * Starts connecting in the background. The sidecar need not be running yet. Peers that were set before this call
     * apply before the first message is delivered.
     *
     * @throws IllegalStateException if the client was already started or closed
     */
    public void start() {
        synchronized (lock) {
            if (isStarted || isStopped) {
                throw new IllegalStateException("the sidecar client was already started or closed");
            }
            isStarted = true;
        }
        threads.execute(this::keepSession);
    }

    private void keepSession() {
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
        context.reports().toListener(SidecarListener::onConnect);
        session.run(() -> session.read(snapshots));
        setConnected(null);
        context.reports().toListener(listener -> listener.onDisconnect(session.endCause()));
        return true;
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

    /** Sends an ungrouped message to the member in its {@code to} field, like {@link #send(Envelope)}. */
    public void send(Message message) {
        // MemberId cannot represent 0. The sidecar drops and reports a message that is addressed to the local member.
        send(message.getTo() == 0 ? new Envelope(context.member(), Envelope.NO_GROUP, message) : Envelope.of(message));
    }

    /**
     * Sends a message without blocking or throwing. MsgApp and MsgProp share a queue of 32 MiB; all other types have
     * another, which is written first. A message is dropped and reported if its queue is full or there is no session.
     *
     * <p>A MsgSnap may have any size, and its result is reported once through {@link RaftCallback#reportSnapshot}.
     */
    public void send(Envelope envelope) {
        ClientSession session = connected;
        if (envelope.message().getType() == MessageType.MsgSnap) {
            snapshots.sendInline(session, envelope);
        } else if (isStopped) {
            LOG.debug("dropped a message to member {}: the sidecar client has stopped", envelope.peer());
        } else if (session == null) {
            context.reports().noSession(envelope.peer());
        } else {
            session.send(envelope);
        }
    }

    /**
     * Sends a MsgSnap with separate data, which need not fit in memory. Does not block. The result is also reported
     * once through {@link RaftCallback#reportSnapshot}.
     *
     * @param data the data, which is closed before the transfer's result is reported
     * @return a future that completes when the peer's Raft node has accepted the snapshot. It fails if the snapshot is
     *     rejected, the data cannot be read, or the session is absent or ends. Canceling it cancels the transfer
     * @throws IllegalArgumentException if the message is not a MsgSnap, in which case {@code data} is not closed
     */
    public CompletableFuture<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        if (snapshot.message().getType() != MessageType.MsgSnap) {
            throw new IllegalArgumentException(
                    "cannot send " + snapshot.message().getType() + " as a snapshot");
        }
        return snapshots.send(connected, snapshot, data, false);
    }

    /**
     * Like {@link #sendSnapshot(Envelope, SnapshotSource)}, for data that can be read only once.
     *
     * @param data the stream. Closing it should interrupt a blocked read
     * @param size the size in bytes, or -1 if it is unknown
     */
    public CompletableFuture<Void> sendSnapshot(Envelope snapshot, InputStream data, long size) {
        return sendSnapshot(snapshot, new Snapshots.StreamSource(data, size));
    }

    /**
     * Replaces the membership, including the peers in the sidecar's options. Does not block. Like every membership
     * change, it applies to all later messages, and is repeated for each new session.
     *
     * @param members the voters and learners, which may include the local member
     * @param removed former members; see {@link #removePeer}
     * @return a future that completes when the sidecar has applied the change, and thus not before there is a session.
     *     It fails with {@link IllegalArgumentException} while the membership has an invalid entry (the other entries
     *     still apply), and with {@link IllegalStateException} if the client stops first
     */
    public CompletableFuture<Void> setPeers(Collection<ClusterMember> members, Collection<MemberId> removed) {
        return peers.replace(Stream.concat(
                        members.stream().map(MemberTable::entry),
                        removed.stream().map(id -> MemberTable.entry(id, STATUS_REMOVED)))
                .toList());
    }

    /** Adds or updates one member, for example to promote a learner. Otherwise behaves like {@link #setPeers}. */
    public CompletableFuture<Void> addPeer(ClusterMember peer) {
        return peers.update(List.of(MemberTable.entry(peer)));
    }

    /** Stops treating a member as a peer, but allows it to return. Otherwise behaves like {@link #setPeers}. */
    public CompletableFuture<Void> forgetPeer(MemberId id) {
        return peers.update(List.of(MemberTable.entry(id, STATUS_FORGOTTEN)));
    }

    /**
     * Marks a member as removed from the cluster, so that the sidecar rejects it and notifies it of its removal.
     * Otherwise behaves like {@link #setPeers}.
     */
    public CompletableFuture<Void> removePeer(MemberId id) {
        return peers.update(List.of(MemberTable.entry(id, STATUS_REMOVED)));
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
     * is first reported through {@link RaftCallback#reportRemoved}.
     */
    public CompletableFuture<Void> stopped() {
        return stopped.copy();
    }

    /**
     * Writes the queued messages for at most a second, ends the session, and fails all pending futures. Idempotent. A
     * callback that is running or already due may still complete afterward.
     */
    @Override
    public void close() {
        stop(null);
    }

    private void stop(@Nullable RaftTransportException failure) {
        ClientSession session;
        synchronized (lock) {
            if (isStopped) {
                return;
            }
            isStopped = true;
            session = latest;
            lock.notifyAll();
        }
        IllegalStateException cause = failure == null
                ? new IllegalStateException("the sidecar client is closed")
                : new IllegalStateException("the sidecar client has stopped: " + failure.getMessage(), failure);
        if (session != null && session == connected) {
            session.close(cause);
        } else if (session != null) {
            session.end(cause);
        }
        peers.stop(cause);
        if (failure != null) {
            LOG.error("the sidecar at {} rejected member {}: {}", url(), context.member(), failure.getMessage());
        }
        if (failure instanceof RemovedMemberException removed) {
            context.reports().execute(() -> context.callback().reportRemoved(removed));
        }
        context.reports().execute(() -> ClientSession.complete(stopped, failure));
        context.timer().shutdownNow();
        threads.shutdown();
        reportThread.shutdown();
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
        private final RaftCallback callback;
        private Endpoint.@Nullable Credential<String> token;
        private Endpoint.@Nullable Credential<SSLContext> tls;
        private @Nullable SnapshotHandler snapshotHandler;
        private SidecarListener listener = new SidecarListener() {};
        private boolean merges;
        private LongSupplier clock = new BootClock();

        private Builder(URI address, MemberId member, ClusterId cluster, RaftCallback callback) {
            this.address = address;
            this.member = member;
            this.cluster = cluster;
            this.callback = callback;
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
            token = checked("token file " + file, () -> Endpoint.checkToken(Files.readString(file)));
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
         * Sets the handler for snapshot data that was sent separately. Without one, the client puts the data into the
         * message's {@code snapshot.data}, and rejects the snapshot if that field is in use. Data in a message is
         * limited to half of the heap, and to 2 GiB.
         */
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
         * @throws IllegalArgumentException if the address is invalid, or TLS is configured but it is not {@code https}
         */
        public SidecarClient build() {
            return new SidecarClient(this);
        }
    }
}
