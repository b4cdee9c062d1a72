package dev.rafthttp.internal.client;

import dev.rafthttp.ClusterMismatchException;
import dev.rafthttp.Dialect;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.client.connector.PeerAddresses;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Handover;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import dev.rafthttp.internal.util.UrlHost;
import dev.rafthttp.spi.StreamType;
import dev.rafthttp.spi.relay.RefusalResponse;
import dev.rafthttp.spi.relay.StreamCoupler.Direction;
import java.net.URI;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a stream open for one lane of one peer. In the push dialect the stream carries this member's messages, in
 * etcd's dialect the peer's. The dialer dials, and dials again whenever the stream has ended. In a relay the coupler
 * may decide when to dial.
 *
 * <p>There is at most one stream at a time; {@link #busy} is set from its dial to its end. The end of one step starts
 * the next one. The steps therefore need no lock, although they run on different threads.
 *
 * <h2>Renewal</h2>
 *
 * A stream is opened again if new connections to the peer begin with other certificates, or if it nears the {@link
 * KeyLimit}. Nothing is lost by that, and no message overtakes another:
 *
 * <ul>
 *   <li>In the push dialect this member first probes the peer over a new connection, in its own name. If the peer
 *       accepts the certificate, this member ends the body of the stream after the last message that it has written.
 *       The peer takes all of it, and ends its response. Then the next stream is dialled, over the new connection.
 *       Messages wait meanwhile.
 *   <li>In etcd's dialect only the peer can end its stream without a loss, and it does so when it accepts another one.
 *       So this member dials the other stream first, and reads the old one to its end before it reads the new one.
 *       etcd never does that; see {@link ServedStreamRenewal}.
 * </ul>
 *
 * If the peer does not answer or accept that, the present stream stays.
 */
final class StreamDialer implements DialledStream.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(StreamDialer.class);

    /**
     * The longest that a dial may take, in dial timeouts. By default that is 4 s, so that a peer that
     * moved is found within 5 s.
     */
    private static final int MAX_PATIENCE = 4;

    /** A dial that is this late will not come. If it comes all the same, it finds the dialer busy, which does no harm. */
    private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final CompletionStage<Void> AT_ONCE = CompletableFuture.completedStage(null);
    /** Lines per outage. More reasons tell nothing new, and a peer may word each of its responses in another way. */
    private static final int MAX_LOGGED_REFUSALS = 6;

    private static final Pattern MILLIS = Pattern.compile("\\d+ ms");

    private final PeerEnvironment environment;
    private final Executor redials;
    private final HttpClient http;
    private final RequestHeaders headers;
    private final Peer peer;
    private final StreamType type;
    private final boolean byItself;
    private final Backoff backoff;
    private final LogLimiter notRenewedLog;
    private final AtomicBoolean wanted = new AtomicBoolean();
    private final AtomicBoolean busy = new AtomicBoolean();
    private final AtomicReference<@Nullable DialledStream> stream = new AtomicReference<>();
    private final Set<String> loggedRefusals = new HashSet<>();
    private volatile long redialAtNanos;
    private volatile Cancellable watch = Cancellable.NONE;
    private volatile boolean closed;

    /** The last stream that was lost. The peer may count it as open for a moment longer. */
    private volatile @Nullable DialledStream lastLost;

    /** With which the present stream began; empty without TLS. */
    private volatile Optional<Object> certificates = Optional.empty();

    /** With which the last stream began that the peer has accepted. */
    private volatile Optional<Object> acceptedCertificates = Optional.empty();

    /** With which the first dial began. */
    private volatile Optional<Object> firstCertificates = Optional.empty();

    /** The names by which the peer's certificate was checked when the present stream was dialled. */
    private volatile List<String> dialledNames = List.of();

    /** Whether the last dial reached another server than the peer. */
    private volatile boolean misdirected;

    /** Whether the present stream must be renewed because of the {@link KeyLimit}. */
    private volatile boolean nearKeyLimit;

    private final AtomicBoolean renewing = new AtomicBoolean();

    /** What follows the end of the present stream. Null: a pause, and the next dial. */
    private final AtomicReference<@Nullable Runnable> successor = new AtomicReference<>();

    /**
     * How long the next dial may take, in dial timeouts. It doubles when a dial has used up its time. A busy peer
     * accepts late; if each dial were given up after the same time, the peer would only ever accept dials that were
     * given up already.
     */
    private int patience = 1;

    private long dialledAtNanos;

    /** @param redials runs each dial that follows a pause */
    StreamDialer(
            PeerEnvironment environment,
            Executor redials,
            HttpClient http,
            RequestHeaders headers,
            Peer peer,
            StreamType type) {
        this.environment = environment;
        this.redials = redials;
        this.http = http;
        this.headers = headers;
        this.peer = peer;
        this.type = type;
        this.byItself = environment.coupler().dialsByItself(peer.id(), type);
        this.backoff = backoff(environment, peer.dialect());
        this.notRenewedLog = new LogLimiter(environment.scheduler()::nanoTime);
    }

    private static Backoff backoff(PeerEnvironment environment, Dialect dialect) {
        TransportConfig config = environment.config();
        if (dialect == Dialect.PUSH) {
            return new Backoff(config.redialMin().toNanos(), config.redialMax().toNanos(), environment.random());
        }
        // WIRE: in etcd's dialect the pause is the same each time. Jitter takes up to half.
        long pause = config.pullRedial().multipliedBy(2).toNanos();
        return new Backoff(pause, pause, environment.random());
    }

    /** Begins to dial, unless the coupler decides when. */
    void start() {
        if (byItself) {
            dial();
            watch = environment.scheduler().repeat(this::dialIfOverdue, OVERDUE_NANOS, OVERDUE_NANOS);
            if (closed) {
                watch.cancel();
            }
        }
    }

    /** Without this, one dial that could not be scheduled, for lack of memory, would leave the lane closed for good. */
    private void dialIfOverdue() {
        if (!busy.get() && environment.scheduler().nanoTime() - redialAtNanos >= OVERDUE_NANOS) {
            redials.execute(this::dial);
        }
    }

    /** Dials. If there is a stream or a dial already, dials after its end. */
    void dial() {
        wanted.set(true);
        dialIfIdle();
    }

    private void dialIfIdle() {
        if (!closed && wanted.get() && busy.compareAndSet(false, true)) {
            wanted.set(false);
            try {
                open();
            } catch (RuntimeException | Error e) {
                LOG.error("the {} stream to peer {} could not be dialled", type.label(), peer.id(), e);
                refused(
                        peer.urls().pick(),
                        new PeerUnreachableException("peer " + peer.id() + " was not dialled: " + e, e));
            }
        }
    }

    private void open() {
        dialledAtNanos = environment.scheduler().nanoTime();
        if (peer.dialect() == Dialect.PUSH && peer.isAttached(type)) {
            // The peer is configured for the push dialect, but has asked for our messages with a GET.
            idle(environment.config().redialMax().toNanos());
            return;
        }
        certificates = certificatesNow();
        if (firstCertificates.isEmpty()) {
            firstCertificates = certificates;
        }
        DialledStream dialled = peer.dialect() == Dialect.PUSH
                ? new PushStream(http, headers, environment, peer, type, this)
                : new PullStream(http, headers, environment, peer, type, this, AT_ONCE);
        dialledNames = namesAt(dialled.url());
        stream.set(dialled);
        open(dialled);
        if (closed) {
            close();
        }
        // The peer may have moved since the URL was picked.
        closeIfMoved();
    }

    private List<String> namesAt(URI url) {
        return environment
                .config()
                .tls()
                .map(tls -> tls.binding().namesOf(peer.id(), List.of(url)))
                .orElse(List.of());
    }

    /** Closes the stream if it was dialled at a URL, or checked by a name, that is no longer the peer's. */
    void closeIfMoved() {
        DialledStream present = stream.get();
        if (present != null
                && !(peer.urls().urls().contains(present.url())
                        && namesAt(present.url()).equals(dialledNames))) {
            present.close(
                    new PeerUnreachableException("the server at " + present.url() + " is no longer peer " + peer.id()));
        }
    }

    /** Whether the last dial reached another server than the peer. */
    boolean isMisdirected() {
        return misdirected;
    }

    private void open(DialledStream dialled) {
        Duration limit = environment.config().dialTimeout().multipliedBy(patience);
        dialled.open();
        environment.scheduler().schedule(() -> dialled.dialTimedOut(limit.toMillis()), limit.toNanos());
    }

    @Override
    public void opened() {
        renewing.set(false);
        misdirected = false;
        nearKeyLimit = false;
        Optional<Object> before = acceptedCertificates;
        acceptedCertificates = certificates;
        if (before.isPresent() && !before.equals(certificates)) {
            LOG.info(
                    "opened the {} stream with peer {} again, with {}",
                    type.label(),
                    peer.id(),
                    certificates.orElse("no certificates"));
        }
    }

    @Override
    public void lost() {
        lastLost = stream.get();
        loggedRefusals.clear();
        backoff.reset();
        patience = Math.max(1, patience / 2);
        Runnable next = successor.getAndSet(null);
        if (next == null) {
            idle(backoff.nextNanos());
        } else {
            next.run();
        }
    }

    @Override
    public void nearKeyLimit() {
        nearKeyLimit = true;
        renewIfOutdated(Duration.ZERO);
    }

    @Override
    public boolean hasSuccessor() {
        return successor.get() != null;
    }

    @Override
    public void refused(URI url, RaftTransportException cause) {
        if (closed) {
            return;
        }
        renewing.set(false);
        misdirected = cause instanceof ClusterMismatchException
                || (cause.getCause() instanceof RefusalResponse response
                        && !Refusal.isFromMember(headers.cluster(), response::header));
        long took = environment.scheduler().nanoTime() - dialledAtNanos;
        patience = took < environment.config().dialTimeout().toNanos() ? 1 : Math.min(2 * patience, MAX_PATIENCE);
        try {
            logOncePerOutage(url, cause);
            if (cause instanceof RemovedMemberException removed) {
                environment.reports().removed(removed);
            }
            peer.dialFailed(type, url, cause);
        } finally {
            // The lane is dialled again, even if a report throws.
            idle(pauseNanosAfter(url, cause));
        }
    }

    private long pauseNanosAfter(URI url, RaftTransportException cause) {
        if (!cause.isPermanent()) {
            return backoff.nextNanos();
        }
        if (misdirected && !PeerAddresses.isLiteral(UrlHost.of(url).name())) {
            // The name may lead to the peer at any moment.
            return environment.config().redialMax().toNanos();
        }
        long refused = environment.config().refusedRedial().toNanos();
        return refused + Backoff.jitter(refused, environment.random());
    }

    /**
     * Each reason is logged once until the stream has been open again, since reasons may take turns. The time that a
     * dial was given changes from dial to dial, and is no news.
     */
    private void logOncePerOutage(URI url, RaftTransportException cause) {
        String refusal = cause.getMessage();
        String news = url + " " + MILLIS.matcher(refusal).replaceAll("");
        if (loggedRefusals.size() < MAX_LOGGED_REFUSALS && loggedRefusals.add(news)) {
            LOG.warn(
                    "no {} stream to peer {}: {}; {}",
                    type.label(),
                    peer.id(),
                    refusal,
                    cause.isPermanent() ? "dialling again after a pause" : "dialling again");
        }
    }

    private void idle(long redialNanos) {
        redialAtNanos = environment.scheduler().nanoTime() + redialNanos;
        busy.set(false);
        if (!byItself) {
            dialIfIdle();
        } else if (!closed) {
            environment.scheduler().schedule(() -> redials.execute(this::dial), redialNanos);
        }
    }

    // Renewal.

    private Optional<Object> certificatesNow() {
        return ClientTls.certificates(http, peer.urls().pick(), peer.id());
    }

    /** Whether the stream is being opened again because of its certificates. */
    boolean isRenewing() {
        return renewing.get();
    }

    /**
     * Opens the stream again if it began with other certificates than new connections do.
     *
     * @param within after a random part of this time
     * @return whether it will be opened again
     */
    boolean renewIfOutdated(Duration within) {
        if (!isOutdated() || !renewing.compareAndSet(false, true)) {
            return false;
        }
        long pause = environment.random().nextLong(within.toNanos() + 1);
        renewalStep(() -> environment.scheduler().schedule(this::beginRenewal, pause));
        return true;
    }

    /** The certificates of the last stream that the peer has accepted; empty while they are those of the first dial. */
    Optional<Object> renewedCertificates() {
        Optional<Object> accepted = acceptedCertificates;
        return accepted.equals(firstCertificates) ? Optional.empty() : accepted;
    }

    /** False if a coupler decides when to dial. */
    boolean dialsByItself() {
        return byItself;
    }

    private void beginRenewal() {
        renewalStep(() -> Handover.give(() -> renewalStep(this::renew), environment.executor()));
    }

    /** If a step throws, the next look at the certificates begins the renewal again. */
    private void renewalStep(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            renewing.set(false);
            throw e;
        }
    }

    private boolean isOutdated() {
        Optional<Object> now = certificatesNow();
        return isOpen() && (nearKeyLimit || (now.isPresent() && !now.equals(certificates)));
    }

    private boolean isOpen() {
        return !closed && peer.hasStream(type, peer.dialect() == Dialect.PUSH ? Direction.OUTBOUND : Direction.INBOUND);
    }

    private void renew() {
        DialledStream present = stream.get();
        if (!isOutdated()) {
            // It has ended, and is dialled with the new certificates anyway.
            renewing.set(false);
        } else if (present instanceof PushStream push) {
            finishIfAccepted(push);
        } else {
            new PullSuccessor().dial(present);
        }
    }

    private void finishIfAccepted(PushStream present) {
        URI url = peer.urls().pick();
        ResponseText refusal = new ResponseText();
        http.newRequest(url)
                .tag(peer.id())
                .path(Protocol.PROBING_PATH)
                .headers(headers)
                .timeout(environment.config().dialTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .onResponseContent((response, content) -> refusal.add(content))
                .send(result -> {
                    if (result.isSucceeded() && result.getResponse().getStatus() == HttpStatus.OK_200) {
                        successor.set(() -> idle(0));
                        present.finish();
                    } else {
                        notRenewed(ResponseErrors.ofStream(headers.cluster(), peer.id(), url, result, refusal));
                    }
                });
    }

    private void notRenewed(RaftTransportException cause) {
        renewing.set(false);
        long suppressed = notRenewedLog.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "the {} stream with peer {} keeps its old certificates: {}; {} more since the last such line",
                    type.label(),
                    peer.id(),
                    cause.getMessage(),
                    suppressed);
        }
    }

    /** The stream of etcd's dialect that follows the present one. It is dialled before the end of that. */
    private final class PullSuccessor implements DialledStream.Listener {
        private final CompletableFuture<Void> turn = new CompletableFuture<>();
        private final Runnable takeOver = this::takeOver;
        private final Optional<Object> dialledWith = certificatesNow();
        private final PullStream next = new PullStream(http, headers, environment, peer, type, this, turn);
        private final List<String> names = namesAt(next.url());

        void dial(@Nullable DialledStream present) {
            if (!successor.compareAndSet(null, takeOver)) {
                renewing.set(false);
                return;
            }
            if (Objects.equals(present, lastLost) && successor.compareAndSet(takeOver, null)) {
                // The present stream has just ended without a successor, and is dialled in the usual way.
                renewing.set(false);
            } else {
                open(next);
            }
        }

        private void takeOver() {
            dialledNames = names;
            stream.set(next);
            certificates = dialledWith;
            closeIfMoved();
            if (closed) {
                close();
            }
            turn.complete(null);
        }

        @Override
        public void opened() {
            StreamDialer.this.opened();
        }

        @Override
        public void lost() {
            StreamDialer.this.lost();
        }

        @Override
        public void nearKeyLimit() {
            StreamDialer.this.nearKeyLimit();
        }

        @Override
        public boolean hasSuccessor() {
            return StreamDialer.this.hasSuccessor();
        }

        @Override
        public void refused(URI url, RaftTransportException cause) {
            if (successor.compareAndSet(takeOver, null)) {
                notRenewed(cause);
            } else {
                StreamDialer.this.refused(url, cause);
            }
        }
    }

    /**
     * Gives up a dial that waits.
     *
     * @return the stream that is open or being dialled, which the caller closes. A stream that is dialled after this
     *     call, for example because the coupler was told of the close, is not affected
     */
    Optional<DialledStream> abandon(Throwable cause) {
        Optional<DialledStream> open = Optional.ofNullable(stream.get());
        if (wanted.getAndSet(false) && !byItself) {
            // The dial waited for the end of the previous stream. The coupler is told the outcome of every dial.
            environment
                    .coupler()
                    .refused(peer.id(), type, new PeerUnreachableException("given up before it was dialled: " + cause));
        }
        return open;
    }

    /** Closes the stream and dials no more. */
    void close() {
        closed = true;
        watch.cancel();
        PeerUnreachableException cause =
                new PeerUnreachableException("peer " + peer.id() + " has been removed or closed");
        abandon(cause).ifPresent(open -> open.close(cause));
    }

    @Override
    public String toString() {
        return type.label() + " dialer of peer " + peer.id()
                + (closed ? ", closed" : busy.get() ? ", stream " + stream : ", idle");
    }
}
