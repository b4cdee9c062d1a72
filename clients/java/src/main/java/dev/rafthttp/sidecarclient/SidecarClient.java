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
 * Connects a Raft node to its peers through its sidecar, which is another process.
 *
 * <p>The client keeps one session with the sidecar. When any request of the session ends, or the process was suspended for
 * 4 s, the client discards its queues in both directions, reports the losses to Raft, and reconnects after 100 ms to 1 s.
 *
 * <p>Started once and closed once, in this order, by its owner; all other methods are thread-safe. It uses at most 16 daemon
 * threads, for any number of peers.
 */
public final class SidecarClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SidecarClient.class);

    /** A session with a running sidecar starts much sooner. */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(5);

    private final OwnSidecar sidecar;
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
        sidecar = new OwnSidecar(http, builder.member, builder.cluster);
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
                builder.refused);
    }

    /**
     * Begins to configure a client.
     *
     * @param address the address on which the sidecar listens for its node: {@code http(s)://HOST:PORT} or
     *     {@code unix:/PATH}
     * @param member the ID of the node
     * @param cluster the ID of its cluster
     * @param callback receives the messages and reports, concurrently on the client's threads, and must not block. An
     *     incomplete stage from {@link RaftCallback#process} applies backpressure to all later messages, with two exceptions:
     *     for a MsgProp it delays only later proposals, and for a message of a group only that group. Their backlogs are
     *     bounded, and drop what does not fit. Exceptions are logged. {@link RaftCallback#isIdRemoved} is never called,
     *     because the sidecar knows the removed members
     */
    public static Builder builder(URI address, MemberId member, ClusterId cluster, RaftCallback callback) {
        return new Builder(address, member, cluster, callback);
    }

    /** Begins to send and to receive, now or as soon as there is a sidecar. */
    public void start() {
        sidecar.http().start();
        sessions.start();
    }

    /**
     * Sends a message to the member in its {@code to} field. Neither blocks nor throws. A MsgSnap may have any size.
     *
     * <p>Heartbeats, votes and responses overtake queued entries. The message is dropped and reported if there is no session,
     * or if 4,096 messages or 32 MiB are queued for its peer.
     */
    public void send(Message message) {
        if (message.getTo() != 0) {
            send(Envelope.of(message));
        }
    }

    /**
     * Sends a message of one of many groups, as {@link #send(Message)} does. Each group has a queue of its own, and they share the
     * connection by bytes. Drops, and the end of a MsgSnap, are reported as {@link RaftCallback} says.
     */
    public void send(Envelope envelope) {
        sessions.current().outbox().send(envelope);
    }

    /**
     * Sets the desired peers. Does not block: the client retries until the sidecar has them, and sets them again in every
     * session. Messages to a new peer wait until the sidecar has it. Both arguments may include the local member.
     *
     * @param urls the peer URLs of each member
     * @param removed the members that the sidecar tells to stop
     * @return completes on a thread of the client when the sidecar has this set or a later one. Fails with an {@link
     *     IllegalArgumentException} if the set is invalid, in which case the previous set applies, and with an {@link
     *     IllegalStateException} if the client is closed first
     */
    public CompletableFuture<Void> setPeers(Map<MemberId, List<URI>> urls, Set<MemberId> removed) {
        return peers.set(urls, removed);
    }

    /** Returns the number of outgoing messages that the client has dropped. */
    public long dropped() {
        return reports.droppedMessages();
    }

    /**
     * Sends a snapshot with separate data, which need not fit in memory. Blocks until the sidecar has read all of it, or has rejected it. The sidecar reads
     * as fast as its disk allows, or as the peer takes it if the data does not fit there. Eight snapshots to a peer are
     * posted at a time, and further calls wait in their order.
     *
     * <p>{@link RaftCallback#reportSnapshot} is called exactly once, also if this method throws an IOException or the
     * sidecar restarts.
     *
     * @param snapshot a MsgSnap
     * @param snapshotData read by this thread, and closed
     * @throws IllegalArgumentException if the message is of another type; {@code snapshotData} is then left alone
     * @throws IOException if the sidecar rejects it or is unreachable, or if the data cannot be read
     */
    public void sendSnapshot(Envelope snapshot, InputStream snapshotData) throws IOException, InterruptedException {
        snapshots.send(snapshot, snapshotData, awaitPendingSnapshots());
    }

    /**
     * As {@link #sendSnapshot}, but the sidecar reads the data from a file. Blocks until it has opened the file, which
     * may then be deleted, but not changed. Waits while the sidecar has too many snapshots pending.
     *
     * @param name of a file in the sidecar's {@code --snapshot-source-dir}, without a directory
     */
    public void sendSnapshotFile(Envelope snapshot, String name) throws IOException, InterruptedException {
        snapshots.sendFile(snapshot, name, awaitPendingSnapshots());
    }

    /** Only a session receives the result of a snapshot. */
    private PendingSnapshots awaitPendingSnapshots() {
        try {
            return sessions.awaitSession(SESSION_TIMEOUT).outbox().snapshots();
        } catch (InterruptedException interrupted) {
            // The upload then fails, and is reported.
            Thread.currentThread().interrupt();
            return sessions.current().outbox().snapshots();
        }
    }

    /**
     * Limits the bytes per second of all snapshots that the sidecar sends, until it is restarted. Blocks for at most 5 s.
     *
     * @param bytesPerSecond 32 KiB or more; 0 for no limit
     * @throws IOException if the sidecar refuses it, or is out of reach
     */
    public void setSnapshotRate(long bytesPerSecond) throws IOException, InterruptedException {
        snapshots.setRate(bytesPerSecond);
    }

    /**
     * Opens the separate data of a MsgSnap that was passed to {@link Builder#separateSnapshots}.
     *
     * @param group that of its envelope; 0 in a program with one group
     * @param term the term in the snapshot's metadata
     * @param index the index in the snapshot's metadata
     * @return the data. The caller must close it; any thread may do so, which also ends a read that blocks
     * @throws IOException if there is no such data, or the sidecar is unreachable
     */
    public InputStream readSnapshot(long group, long term, long index) throws IOException, InterruptedException {
        return snapshots.read(group, term, index);
    }

    /**
     * Deletes snapshot data from the sidecar. Call it once for each MsgSnap that came with data. Blocks for at most 5 s.
     *
     * @return whether there was such data
     * @throws IOException if the sidecar is unreachable
     */
    public boolean deleteSnapshot(long group, long term, long index) throws IOException, InterruptedException {
        return snapshots.delete(group, term, index);
    }

    /** Whether the client has a session with the sidecar. */
    public boolean isConnected() {
        return sessions.current().isConnected();
    }

    /** Whether the sidecar reaches a peer, according to its events; false without a connection. */
    public boolean isReachable(MemberId peer) {
        return sessions.current().isReachable(peer);
    }

    /**
     * Asks the sidecar for its status. Blocks for at most 5 s. Only between {@link #start} and {@link #close}.
     *
     * @throws WrongSidecarException if the sidecar belongs to another member
     * @throws IOException if there is no response, or not the expected one
     */
    public SidecarStatus status() throws IOException, InterruptedException, WrongSidecarException {
        return sidecar.status();
    }

    /** Ends both directions, within 6 s. What waits to be sent is dropped. */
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

    /** Configures a client. Used by one thread. */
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
        private Consumer<WrongSidecarException> refused =
                cause -> LOG.error("nothing is sent or read: {}", cause.getMessage());

        private Builder(URI address, MemberId member, ClusterId cluster, RaftCallback callback) {
            this.address = address;
            this.member = member;
            this.cluster = cluster;
            this.callback = callback;
        }

        /** The token in the sidecar's {@code --node-token-file}; none by default. */
        public Builder token(String nodeToken) {
            return token(() -> nodeToken);
        }

        /**
         * As above, but asked for the token at every request. {@link #tokenFile} is the usual case.
         */
        public Builder token(Supplier<String> nodeToken) {
            token = Optional.of(nodeToken);
            return this;
        }

        /**
         * The file with the token, which is read again for every request.
         *
         * @throws UncheckedIOException if the file cannot be read, or holds no token
         */
        public Builder tokenFile(Path file) {
            try {
                return token(TokenFile.read(file));
            } catch (IOException e) {
                throw new UncheckedIOException("token file " + file + " cannot be used: " + e.getMessage(), e);
            }
        }

        /**
         * Who must have issued the sidecar's certificate, if its address is {@code https}; by default a CA that the JVM
         * trusts. Changes of the file apply to new connections within 2 s.
         *
         * @param caFile certificates in PEM, one or more
         * @throws UncheckedIOException if the file cannot be read, or holds something else
         */
        public Builder trusting(Path caFile) {
            try {
                trusted = Optional.of(TrustedCa.read(caFile));
            } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
            }
            return this;
        }

        /**
         * Sets what is called if the sidecar belongs to another member. It is called once, on a thread of the client.
         * Nothing was sent through that sidecar, and the client does not try again. By default the client logs an
         * error.
         */
        public Builder refused(Consumer<WrongSidecarException> told) {
            refused = told;
            return this;
        }

        /** Sets what is told the progress of snapshots, about once per second, on the thread of the events. It must not block. */
        public Builder snapshotProgress(Consumer<SnapshotEvent> told) {
            progress = told;
            return this;
        }

        /**
         * Sets what runs when the sidecar begins to shut down. It carries messages until this client is closed or its
         * grace period ends, so a leader should transfer its leadership now. Runs on the thread of the events, again if
         * the client reconnects meanwhile, and must not block.
         */
        public Builder draining(Runnable listener) {
            draining = listener;
            return this;
        }

        /**
         * Opts in to separate snapshot data. By default, such data arrives inside the MsgSnap.
         */
        public Builder separateSnapshots(SeparateSnapshotHandler handler) {
            separateSnapshots = Optional.of(handler);
            return this;
        }

        /** Replaces the clock that detects a suspension, for tests. */
        Builder clock(LongSupplier nanos) {
            clock = nanos;
            return this;
        }

        /**
         * A client that is not started yet.
         *
         * @throws IllegalArgumentException if the address is of another form
         */
        public SidecarClient build() {
            return new SidecarClient(this);
        }
    }
}
