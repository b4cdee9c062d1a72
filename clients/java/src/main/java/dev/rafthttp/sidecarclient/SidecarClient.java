package dev.rafthttp.sidecarclient;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import dev.rafthttp.sidecarclient.internal.TokenFile;
import dev.rafthttp.sidecarclient.internal.TrustedCa;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a Raft node to its peers through a sidecar process.
 *
 * <p>The client maintains one session with the sidecar. If any request in the session terminates, or the process is
 * suspended for 4 s, the client discards its queues in both directions, reports the lost messages to Raft, and reconnects
 * after 100 ms to 1 s.
 *
 * <p>The owner calls {@link #start} and then {@link #close}, once each; all other methods are thread-safe. The client
 * uses at most 16 daemon threads, regardless of the number of peers.
 */
public final class SidecarClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SidecarClient.class);

    /**
     * How long an upload waits for the client to connect. If the sidecar is running, connecting takes far less time
     * than this.
     */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(5);

    private final LocalSidecar sidecar;
    private final Reports reports;
    private final DesiredPeers peers;
    private final SidecarSnapshots snapshots;
    private final SessionLoop sessions;
    private final ThreadPoolExecutor callbackThread = new ThreadPoolExecutor(
            0,
            1,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
                Thread thread = new Thread(task, "sidecar-callbacks");
                thread.setDaemon(true);
                return thread;
            },
            new ThreadPoolExecutor.DiscardPolicy());

    private SidecarClient(Builder builder) {
        SidecarHttp http = new SidecarHttp(builder.address, builder.token, builder.trusted);
        sidecar = new LocalSidecar(http, builder.member, builder.cluster);
        reports = new Reports(builder.callback, callbackThread);
        peers = new DesiredPeers(http);
        snapshots = new SidecarSnapshots(http);
        sessions = new SessionLoop(
                new Session.Context(
                        sidecar,
                        peers,
                        reports,
                        builder.callback,
                        callbackThread,
                        builder.separateSnapshots.isEmpty(),
                        builder.separateSnapshots.orElse(snapshots::discard),
                        builder.progress,
                        builder.draining,
                        builder.clock),
                builder.onWrongSidecar);
    }

    /**
     * Returns a new builder.
     *
     * @param address the sidecar's {@code --listen-node} address: {@code http(s)://HOST:PORT} or {@code unix:/PATH}
     * @param member the local member ID
     * @param cluster the cluster ID
     * @param callback receives messages and reports concurrently on the client's threads, and must not block. An
     *     incomplete stage from {@link RaftCallback#process} applies backpressure to all later messages, except that a
     *     MsgProp delays only later proposals and a group message delays only that group. Those backlogs are bounded
     *     and drop messages when full. Exceptions are logged. {@link RaftCallback#isIdRemoved} is never called, because
     *     the sidecar tracks removed members
     */
    public static Builder builder(URI address, MemberId member, ClusterId cluster, RaftCallback callback) {
        return new Builder(address, member, cluster, callback);
    }

    /** Starts the client, which connects in the background as soon as the sidecar is available. */
    public void start() {
        sidecar.http().start();
        sessions.start();
    }

    /**
     * Sends a message to the member in its {@code to} field. Never blocks or throws. A MsgSnap has no size limit.
     *
     * <p>Heartbeats, votes and responses are sent ahead of queued entries. The message is dropped and reported if the
     * client is disconnected, or if 4,096 messages or 32 MiB are queued for the peer.
     */
    public void send(Message message) {
        // MemberId cannot represent ID 0, so address the envelope to the local member. The sidecar drops such a message
        // and counts the drop.
        send(message.getTo() == 0 ? new Envelope(sidecar.member(), Envelope.NO_GROUP, message) : Envelope.of(message));
    }

    /**
     * Sends a group message, with the same semantics as {@link #send(Message)}. Each group has its own queue and a fair
     * share of the bandwidth. Drops and snapshot results are reported through {@link RaftCallback}.
     */
    public void send(Envelope envelope) {
        sessions.current().outbox().send(envelope);
    }

    /**
     * Sets the desired peers without blocking. The client retries until the sidecar accepts the set, and sends it again
     * after each reconnect. Messages to a new peer are held until the sidecar has added the peer. Both arguments may
     * include the local member.
     *
     * @param urls the peer URLs of each member
     * @param removed former members, which the sidecar notifies of their removal
     * @return a future that completes on a client thread when the sidecar accepts this set or a later one. It fails
     *     with {@link IllegalArgumentException} if the set is invalid, in which case the previous set remains in
     *     effect, or with {@link IllegalStateException} if the client is closed first
     */
    public CompletableFuture<Void> setPeers(Map<MemberId, List<URI>> urls, Set<MemberId> removed) {
        return peers.set(urls, removed);
    }

    /** Returns the number of outgoing messages that the client has dropped. */
    public long dropped() {
        return reports.droppedMessages();
    }

    /**
     * Sends a snapshot and streams its data, which need not fit in memory. Blocks until the sidecar has read all the data
     * or rejected the request. The upload is limited by the sidecar's disk speed, or by the peer if the data does not
     * fit on that disk. At most eight uploads per peer run concurrently; further calls wait in FIFO order.
     *
     * <p>{@link RaftCallback#reportSnapshot} is called exactly once, even if this method throws an IOException or the
     * sidecar restarts.
     *
     * @param snapshot a MsgSnap
     * @param snapshotData the data, which is read and closed on the calling thread
     * @throws IllegalArgumentException if the message is not a MsgSnap; {@code snapshotData} is then neither read nor
     *     closed
     * @throws IOException if the sidecar is unreachable or rejects the snapshot, or if the data cannot be read
     */
    public void sendSnapshot(Envelope snapshot, InputStream snapshotData) throws IOException, InterruptedException {
        snapshots.send(snapshot, snapshotData, awaitPendingSnapshots());
    }

    /**
     * Sends a snapshot like {@link #sendSnapshot}, but the sidecar reads the data from a file. Blocks until the sidecar
     * has opened the file, which may then be deleted but must not be modified. Retries while the sidecar has too many
     * snapshots pending.
     *
     * @param name the name of a file in the sidecar's {@code --snapshot-source-dir}, without a directory
     */
    public void sendSnapshotFile(Envelope snapshot, String name) throws IOException, InterruptedException {
        snapshots.sendFile(snapshot, name, awaitPendingSnapshots());
    }

    /**
     * Returns the current session's snapshot tracker, waiting for a connection first. A connection is required because
     * snapshot results arrive on the session's event stream.
     */
    private PendingSnapshots awaitPendingSnapshots() {
        try {
            return sessions.awaitSession(SESSION_TIMEOUT).outbox().snapshots();
        } catch (InterruptedException interrupted) {
            // Restore the interrupt flag, so that the upload fails and the failure is reported to Raft.
            Thread.currentThread().interrupt();
            return sessions.current().outbox().snapshots();
        }
    }

    /**
     * Limits the combined rate of all outbound snapshots until the sidecar restarts. Blocks for at most 5 s.
     *
     * @param bytesPerSecond at least 32 KiB, or 0 for no limit
     * @throws IOException if the sidecar is unreachable or rejects the rate
     */
    public void setSnapshotRate(long bytesPerSecond) throws IOException, InterruptedException {
        snapshots.setRate(bytesPerSecond);
    }

    /**
     * Opens the snapshot data of a MsgSnap that was passed to the {@link Builder#separateSnapshots} handler.
     *
     * @param group the envelope's group, or 0 for an ungrouped snapshot
     * @param term the term in the snapshot's metadata
     * @param index the index in the snapshot's metadata
     * @return the data stream, which the caller must close. Closing it from any thread aborts a blocked read
     * @throws IOException if the data does not exist or the sidecar is unreachable
     */
    public InputStream readSnapshot(long group, long term, long index) throws IOException, InterruptedException {
        return snapshots.read(group, term, index);
    }

    /**
     * Deletes a snapshot's data from the sidecar. Call this once for each MsgSnap passed to the {@link
     * Builder#separateSnapshots} handler. Blocks for at most 5 s.
     *
     * @return whether the data existed
     * @throws IOException if the sidecar is unreachable
     */
    public boolean deleteSnapshot(long group, long term, long index) throws IOException, InterruptedException {
        return snapshots.delete(group, term, index);
    }

    /** Returns whether the client is connected to the sidecar. */
    public boolean isConnected() {
        return sessions.current().isConnected();
    }

    /** Returns whether the sidecar last reported the peer as active. Returns false while disconnected. */
    public boolean isReachable(MemberId peer) {
        return sessions.current().isReachable(peer);
    }

    /**
     * Fetches the sidecar's status. Blocks for at most 5 s. May be called only between {@link #start} and {@link
     * #close}.
     *
     * @throws WrongSidecarException if the sidecar belongs to another member
     * @throws IOException if the request fails or the response is invalid
     */
    public SidecarStatus status() throws IOException, InterruptedException, WrongSidecarException {
        return sidecar.status();
    }

    /** Stops sending and receiving, and drops queued messages. Blocks for at most 6 seconds. */
    @Override
    public void close() {
        sessions.close();
        peers.close();
        sidecar.http().close();
        callbackThread.shutdown();
    }

    @Override
    public String toString() {
        return "sidecar " + sidecar + (isConnected() ? ", connected, " : ", not connected, ") + dropped() + " dropped";
    }

    /** Builds a {@link SidecarClient}. Not thread-safe. */
    public static final class Builder {
        private final URI address;
        private final MemberId member;
        private final ClusterId cluster;
        private final RaftCallback callback;
        private Optional<Supplier<String>> token = Optional.empty();
        private Optional<TrustedCa> trusted = Optional.empty();
        private Consumer<SnapshotEvent> progress = event -> {};
        private Optional<SeparateSnapshotHandler> separateSnapshots = Optional.empty();
        private LongSupplier clock = System::nanoTime;
        private Runnable draining = () -> {};
        private Consumer<WrongSidecarException> onWrongSidecar =
                cause -> LOG.error("sidecar client stopped: {}", cause.getMessage());

        private Builder(URI address, MemberId member, ClusterId cluster, RaftCallback callback) {
            this.address = address;
            this.member = member;
            this.cluster = cluster;
            this.callback = callback;
        }

        /** Sets the bearer token, which must match the sidecar's {@code --node-token-file}. The default is none. */
        public Builder token(String nodeToken) {
            return token(() -> nodeToken);
        }

        /**
         * Sets a supplier that provides the bearer token for each request. Most callers should use {@link #tokenFile}.
         */
        public Builder token(Supplier<String> nodeToken) {
            token = Optional.of(nodeToken);
            return this;
        }

        /**
         * Sets the token file, which is reread for each request.
         *
         * @throws UncheckedIOException if the file cannot be read or contains no valid token
         */
        public Builder tokenFile(Path file) {
            try {
                return token(TokenFile.read(file));
            } catch (IOException e) {
                throw new UncheckedIOException("cannot read token file " + file + ": " + e.getMessage(), e);
            }
        }

        /**
         * Sets the CAs used to verify an {@code https} sidecar. The default is the JVM's trust store. Changes to the
         * file apply to new connections within 2 s.
         *
         * @param caFile a PEM file with one or more certificates
         * @throws UncheckedIOException if the file cannot be read or is invalid
         */
        public Builder trustedCaFile(Path caFile) {
            try {
                trusted = Optional.of(TrustedCa.read(caFile));
            } catch (IOException e) {
                throw new UncheckedIOException("cannot load the trusted CAs: " + e.getMessage(), e);
            }
            return this;
        }

        /**
         * Sets the listener to call if the sidecar belongs to another member. It is called once, on a client thread.
         * The client sends nothing through that sidecar and does not retry. The default listener logs an error.
         */
        public Builder onWrongSidecar(Consumer<WrongSidecarException> listener) {
            onWrongSidecar = listener;
            return this;
        }

        /**
         * Sets the listener for snapshot progress. It is called about once per second on the event thread and must not
         * block.
         */
        public Builder snapshotProgress(Consumer<SnapshotEvent> listener) {
            progress = listener;
            return this;
        }

        /**
         * Sets the listener to call when the sidecar begins to shut down. The sidecar keeps forwarding messages until
         * this client is closed or the grace period expires, so a leader should transfer leadership at this point. The
         * listener runs on the event thread, runs again if the client reconnects during the shutdown, and must not
         * block.
         */
        public Builder draining(Runnable listener) {
            draining = listener;
            return this;
        }

        /**
         * Sets the handler for snapshots whose data is stored at the sidecar. By default, the data is delivered inside
         * the MsgSnap.
         */
        public Builder separateSnapshots(SeparateSnapshotHandler handler) {
            separateSnapshots = Optional.of(handler);
            return this;
        }

        /** Sets the clock used to detect process suspension. Visible for testing. */
        Builder clock(LongSupplier nanos) {
            clock = nanos;
            return this;
        }

        /**
         * Returns a new, unstarted client.
         *
         * @throws IllegalArgumentException if the address is invalid
         */
        public SidecarClient build() {
            return new SidecarClient(this);
        }
    }
}
