package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.dial.Dialers;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.internal.snapshot.send.SnapshotSender;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.eclipse.jetty.client.HttpClient;

/** Holds a peer and its outbound components: stream dialers, poster, snapshot sender and prober. Thread-safe. */
final class PeerConnections {

    /** Whether this is a remote that has only posted so far. Guarded by the {@link PeerTable}. */
    boolean isDialectGuessed;

    private final SourceAddress source;
    private final WrongAddresses wrongAddresses;
    private final HttpPoster poster;
    private final Peer peer;
    private final Dialers dialers;
    private final Prober prober;
    private final SnapshotSender snapshots;
    private final PeerEnvironment environment;
    private final HttpClient http;
    private final AtomicBoolean isDialed = new AtomicBoolean();
    private final AtomicBoolean isProbed = new AtomicBoolean();
    private volatile boolean isStarted;

    /** Whether a message has ever been sent to the remote. */
    private volatile boolean isNeeded;

    /** Whether a message has been sent to the remote since the last idle check. */
    private final AtomicBoolean hasSentRecently = new AtomicBoolean();

    private volatile Cancellable idleCheck = Cancellable.NONE;

    PeerConnections(
            PeerEnvironment environment,
            AnyHostClient http,
            RequestHeaders headers,
            SnapshotRateLimiter snapshotRateLimiter,
            MemberId id,
            List<URI> urls,
            Dialect dialect,
            boolean remote) {
        this.environment = environment;
        this.http = http;
        source = new SourceAddress(id);
        wrongAddresses = new WrongAddresses(environment.scheduler());
        poster = new HttpPoster(environment, http, headers, snapshotRateLimiter, this::peer);

        peer = new Peer(environment, id, urls, dialect, remote, poster);
        dialers = peer.newDialers(new HttpConnector(environment, http, headers, peer));
        prober = new Prober(environment, http, peer, dialers::isMisdirected);
        snapshots = new SnapshotSender(
                environment, peer, snapshotRateLimiter, new HttpSnapshots(poster, http, headers, peer));
    }

    Peer peer() {
        return peer;
    }

    /**
     * Returns the peer in order to send it a message. A remote is dialed only then, because its URLs may come from an
     * untrusted request. In etcd's dialect, its messages are posted instead.
     */
    Peer useForSending() {
        if (peer.isRemote() && peer.dialect() == Dialect.PUSH && !hasSentRecently.get()) {
            hasSentRecently.set(true);
            isNeeded = true;
            startDialers();
        }
        return peer;
    }

    /** Runs a task on the executor after each period in which the remote sent nothing and was not in use. */
    void whenIdle(Duration period, Runnable task) {
        AtomicLong received = new AtomicLong();
        Runnable check = () -> {
            long now = peer.stats().received();
            boolean hasSent = hasSentRecently.getAndSet(false);
            if (received.getAndSet(now) == now && !isInUse(hasSent)) {
                environment.executor().execute(task);
            }
        };
        idleCheck = environment.scheduler().repeat(check, period.toNanos(), period.toNanos());
        if (peer.isClosed() || !peer.isRemote()) {
            idleCheck.cancel();
        }
    }

    /**
     * Returns whether a snapshot is in flight, or the remote keeps a stream open. Its stream does not count while ours
     * are unused, because two members that are each other's remotes would otherwise never expire.
     */
    private boolean isInUse(boolean hasSent) {
        boolean hasStream = Stream.of(StreamType.values()).anyMatch(peer.streams()::hasStreamDialedByPeer);
        return (hasStream && (hasSent || !isNeeded))
                || !peer.stats().snapshots().isEmpty();
    }

    SourceAddress source() {
        return source;
    }

    WrongAddresses wrongAddresses() {
        return wrongAddresses;
    }

    Dialers dialers() {
        return dialers;
    }

    SnapshotSender snapshots() {
        return snapshots;
    }

    /** Posts a message directly, bypassing the peer's pipeline; see {@code PeerManager.post}. */
    CompletionStage<Void> post(Message message, Runnable writing) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        poster.post(peer.urls().pick(), message, new Poster.Outcome() {
            @Override
            public void begun() {
                writing.run();
            }

            @Override
            public void delivered() {
                result.complete(null);
            }

            @Override
            public void rejected(RaftTransportException cause) {
                result.completeExceptionally(cause);
            }

            @Override
            public void failed(Throwable cause) {
                result.completeExceptionally(cause);
            }
        });
        return result;
    }

    /** Starts the peer and, unless it is a remote, its dialers and prober. */
    void start() {
        peer.start();
        isStarted = true;
        startDialers();
        startProber();
    }

    /** Starts the dialers and the prober of a remote that has been {@linkplain Peer#promote promoted}. */
    void promoted() {
        idleCheck.cancel();
        peer.announce();
        startDialers();
        startProber();
    }

    private void startDialers() {
        if (isStarted && (isNeeded || !peer.isRemote()) && isDialed.compareAndSet(false, true)) {
            dialers.start();
        }
    }

    private void startProber() {
        if (!peer.isRemote() && isProbed.compareAndSet(false, true)) {
            prober.start();
        }
    }

    /** Discards what waits for the previous node. In etcd's dialect, also dials the streams of the next one. */
    void nodeReplaced(boolean isRunning) {
        peer.streams().nodeReplaced();
        if (isRunning && peer.dialect() == Dialect.ETCD && !peer.isRemote()) {
            dialers.start();
        }
    }

    /** Closes the streams whose URL or certificate no longer belongs to the peer. */
    void closeInvalid() {
        peer.identity().recheckCertificates();
        dialers.closeInvalid();
    }

    void close() {
        peer.close();
        idleCheck.cancel();
        prober.close();
        dialers.close(PeerException.canceled("peer " + peer.id() + " has been removed or closed"));
        snapshots.close();
        ClientTls.forget(http, peer.id()::equals);
    }
}
