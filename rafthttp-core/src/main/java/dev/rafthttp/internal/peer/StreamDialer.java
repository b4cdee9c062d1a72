package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.ClusterMismatchException;
import dev.rafthttp.internal.error.IncompatibleVersionException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.peer.Connector.Passage;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.relay.RefusalResponse;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a stream open for one lane of one peer. In the push dialect the stream carries this member's messages, in etcd's dialect
 * the peer's. The dialer dials, and dials again whenever the stream has ended. In a relay the coupler decides when to dial.
 *
 * <p>Called in the peer's mailbox, which owns the state.
 *
 * <h2>Proxies</h2>
 *
 * If a push stream is not accepted and no member has said why, the same dial goes on with {@linkplain BatchSender finite posts}, and
 * messages wait meanwhile. While those are in use, and when a stream has passed a proxy, the dialer tries whether streams pass, and
 * changes between the two without a loss. A stream that passes a proxy is also renewed before the proxy would end it.
 *
 * <h2>Renewal</h2>
 *
 * A stream is opened again if new connections to the peer begin with other certificates, or if TLS will soon update its keys.
 * Nothing is lost by that, and no message overtakes another:
 *
 * <ul>
 *   <li>In the push dialect this member first verifies that the peer accepts the certificates. Then it ends the body of the stream.
 *       The peer takes all of it, and ends its response. Then the next stream is dialled. Messages wait meanwhile.
 *   <li>In etcd's dialect only the peer can end its stream without a loss, and it does so when it accepts another one. So this
 *       member dials the other stream first, and reads the old one to its end before it reads the new one. etcd never does that,
 *       so this member also finishes the stream that it serves; docs/adr/0006.
 * </ul>
 *
 * If the peer does not respond or accept that, the present stream stays.
 */
final class StreamDialer {

    private static final Logger LOG = LoggerFactory.getLogger(StreamDialer.class);

    /** The longest that a dial may take, in dial timeouts. By default that is 4 s, so that a peer that moved is found within 5 s. */
    private static final int MAX_PATIENCE = 4;

    /** Lines per outage. More reasons tell nothing new, and a peer may word each of its responses in another way. */
    private static final int MAX_LOGGED_REFUSALS = 6;

    /** How long a stream stays at an advertised URL before the configured ones are retried. Most members catch up sooner. */
    private static final long FALLBACK_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The pause between two trials of a stream doubles up to the longest. To correct a proxy takes a person minutes. */
    private static final long FIRST_TRIAL_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final long MAX_TRIAL_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(4);

    private static final Pattern MILLIS = Pattern.compile("\\d{1,19} ms");

    private final PeerEnvironment environment;
    private final TransportConfig config;
    private final Connector connector;
    private final Peer peer;
    private final StreamType type;
    private final boolean byItself;
    private final Backoff backoff;
    private final ProxiedStreamAge proxiedAge;
    private final LogLimiter notRenewedLog;
    private final Set<String> loggedRefusals = new HashSet<>();

    /** The stream that is dialled or open; null between two. */
    private @Nullable Attempt current;

    /** Whether a dial follows the end of the current stream. */
    private boolean wanted;

    private boolean closed;
    private boolean renewing;
    private Cancellable redial = Cancellable.NONE;

    /** Whether the next dial begins with finite posts. */
    private boolean prefersBatches;

    /** What the log has last said about streams to the peer. */
    private Passage loggedPassage = Passage.CLEAR;

    private long nextTrialNanos;
    private long trialPauseNanos = FIRST_TRIAL_PAUSE_NANOS;

    /**
     * How long the next dial may take, in dial timeouts. It doubles when a dial has used up its time. A busy peer accepts late; if
     * each dial were given up after the same time, the peer would only ever accept dials that were given up already.
     */
    private int patience = 1;

    /** With which the first dial began; empty without TLS. */
    private Optional<Object> firstCertificates = Optional.empty();

    /** With which the last stream began that the peer has accepted. */
    private Optional<Object> acceptedCertificates = Optional.empty();

    /** For which the stream that the peer dials was renewed last. */
    private Optional<Object> servedCertificates = Optional.empty();

    /** Whether the last dial reached another server than the peer. Also read by the prober. */
    private volatile boolean misdirected;

    StreamDialer(PeerEnvironment environment, Connector connector, Peer peer, StreamType type) {
        this.environment = environment;
        this.config = environment.config();
        this.connector = connector;
        this.peer = peer;
        this.type = type;
        this.byItself = environment.coupler().dialsByItself(peer.id(), type);
        // WIRE: in etcd's dialect the pause is the same each time. Jitter takes up to half.
        long pull = config.timers().redial().pull().multipliedBy(2).toNanos();
        this.backoff = peer.dialect() == Dialect.PUSH
                ? new Backoff(
                        config.timers().redial().min().toNanos(),
                        config.timers().redial().max().toNanos(),
                        environment.random())
                : new Backoff(pull, pull, environment.random());
        this.nextTrialNanos = environment.scheduler().nanoTime();
        this.proxiedAge =
                new ProxiedStreamAge(config.timers().proxiedStreamAge().toNanos());
        this.notRenewedLog = new LogLimiter(environment.scheduler()::nanoTime);
    }

    /** Begins to dial, unless the coupler decides when. */
    void start() {
        if (byItself) {
            dial();
        }
    }

    /** Dials. If there is a stream or a dial already, dials after its end. */
    void dial() {
        wanted = current != null;
        // In etcd's dialect the dialed stream carries the peer's messages.
        if (current == null
                && !closed
                && (peer.dialect() == Dialect.PUSH || peer.inbox().isReceiving())) {
            redial.cancel();
            begin(new Attempt(peer.urls().pick(), prefersBatches, null));
        }
    }

    private void begin(Attempt attempt) {
        current = attempt;
        attempt.turn.complete(null);
        attempt.open();
    }

    private Cancellable after(long nanos, Runnable event) {
        return environment.scheduler().schedule(() -> peer.mailbox().execute(event), nanos);
    }

    /** A stream that a proxy may have blocked: why it was refused, and how long that took. */
    private record Blocked(RaftTransportException cause, long tookNanos) {}

    /** One dial, and the stream that it opens. */
    private final class Attempt implements DialledStream.Listener {

        private final URI url;
        private final boolean isBatched;

        /** The stream that was refused earlier in the same dial, and why; null if there is none. */
        private final @Nullable Blocked blocked;

        private final long startNanos = environment.scheduler().nanoTime();
        private Optional<Object> certificates = Optional.empty();

        /** The names by which the peer's certificate is checked. */
        private final List<String> names;

        private final CompletableFuture<Void> turn = new CompletableFuture<>();
        private @Nullable DialledStream stream;
        private Cancellable deadline = Cancellable.NONE;
        private long openedNanos;
        private final List<Cancellable> timers = new ArrayList<>();
        private boolean isOpen;
        private boolean isOver;
        private boolean isAbandoned;
        private boolean isNearKeyLimit;

        /** In the push dialect: whether the stream was finished, so that the next is dialled without a pause. */
        private boolean isFinished;

        /** In etcd's dialect: the stream that was dialled to replace this one. Also read by the stream's reader. */
        private volatile @Nullable Attempt successor;

        Attempt(URI url, boolean isBatched, @Nullable Blocked blocked) {
            this.url = url;
            this.isBatched = isBatched;
            this.blocked = blocked;
            this.names = namesAt(url);
        }

        void open() {
            try {
                certificates = connector.certificates(url);
                if (firstCertificates.isEmpty()) {
                    firstCertificates = certificates;
                }

                DialledStream dialled =
                        isBatched ? connector.newBatches(type, url, this) : connector.newStream(type, url, this, turn);
                stream = dialled;
                long limit = peer.stats()
                        .detector()
                        .dialNanos(config.timers().dialTimeout().toNanos() * patience);
                deadline = after(limit, () -> dialled.dialTimedOut(TimeUnit.NANOSECONDS.toMillis(limit)));
                dialled.open();
            } catch (RuntimeException | Error e) {
                FatalErrors.report(e);
                LOG.error("the {} stream to peer {} could not be dialled", type.label(), peer.id(), e);
                refused(new PeerUnreachableException(
                        "peer " + peer.id() + " was not dialled: " + Failures.brief(e), e));
            }
        }

        void close(Throwable cause) {
            isAbandoned = true;
            if (stream != null) {
                stream.close(cause);
            }
        }

        /** In the push dialect: ends the stream without a loss. The next one is dialled at once. */
        void finish() {
            isFinished = true;
            Objects.requireNonNull(stream).finish();
        }

        boolean isProxied() {
            return stream != null && stream.isProxied();
        }

        /** Runs an event later, unless the stream has ended by then. */
        void later(long nanos, Runnable event) {
            timers.add(environment.scheduler().schedule(() -> post(event), nanos));
        }

        private void post(Runnable event) {
            peer.mailbox().execute(() -> {
                if (!isOver) {
                    event.run();
                }
            });
        }

        private void postEnd(Runnable event) {
            post(() -> {
                isOver = true;
                deadline.cancel();
                timers.forEach(Cancellable::cancel);
                event.run();
            });
        }

        @Override
        public void opened() {
            post(() -> onOpened(this));
        }

        @Override
        public void lost() {
            postEnd(() -> onLost(this));
        }

        @Override
        public void refused(RaftTransportException cause) {
            postEnd(() -> onRefused(this, cause));
        }

        @Override
        public void nearKeyLimit() {
            post(() -> {
                isNearKeyLimit = true;
                renewIfOutdated(Duration.ZERO);
            });
        }

        @Override
        public boolean hasSuccessor() {
            return successor != null;
        }
    }

    private void onOpened(Attempt attempt) {
        attempt.isOpen = true;
        attempt.deadline.cancel();
        renewing = false;
        misdirected = false;
        if (acceptedCertificates.isPresent() && !acceptedCertificates.equals(attempt.certificates)) {
            LOG.info(
                    "opened the {} stream with peer {} again, with {}",
                    type.label(),
                    peer.id(),
                    attempt.certificates.orElse("no certificates"));
        }
        acceptedCertificates = attempt.certificates;
        attempt.openedNanos = environment.scheduler().nanoTime();
        prefersBatches = attempt.isBatched;
        peer.urls().reached(attempt.url);
        if (peer.dialect() == Dialect.PUSH && !peer.urls().urls().contains(attempt.url)) {
            limitFallback(attempt);
        }
        if (attempt.isProxied()) {
            long maxAgeNanos = proxiedAge.maxNanos(attempt.openedNanos);
            // Not both lanes at the same moment.
            attempt.later(maxAgeNanos - environment.random().nextLong(maxAgeNanos / 5 + 1), attempt::finish);
        }
        if (attempt.isBatched || attempt.isProxied()) {
            scheduleTrial(attempt);
        } else {
            // No proxy is known. If a later dial is only slow, the next trial must not be minutes away.
            nextTrialNanos = attempt.openedNanos;
            trialPauseNanos = FIRST_TRIAL_PAUSE_NANOS;
            logPassage(attempt, Passage.CLEAR);
        }
    }

    private void limitFallback(Attempt attempt) {
        LOG.warn(
                "peer {} is unreachable at {}; opened the {} stream at its advertised URL {}",
                peer.id(),
                peer.urls().urls(),
                type.label(),
                attempt.url);
        attempt.later(FALLBACK_NANOS, () -> {
            if (!peer.urls().urls().contains(attempt.url)) {
                peer.urls().unreachable(attempt.url);
                attempt.finish();
            }
        });
    }

    // Proxies.

    private void scheduleTrial(Attempt attempt) {
        attempt.later(nextTrialNanos - environment.scheduler().nanoTime(), () -> {
            nextTrialNanos = environment.scheduler().nanoTime() + trialPauseNanos;
            trialPauseNanos = Math.min(2 * trialPauseNanos, MAX_TRIAL_PAUSE_NANOS);
            connector.tryStream(attempt.url, passage -> attempt.post(() -> onTrial(attempt, passage)));
        });
    }

    private void onTrial(Attempt attempt, Passage passage) {
        if (passage != Passage.UNKNOWN) {
            logPassage(attempt, passage);
            prefersBatches = passage != Passage.CLEAR;
        }
        if (prefersBatches != attempt.isBatched) {
            attempt.finish();
        } else if (attempt.isBatched) {
            attempt.timers.clear();
            scheduleTrial(attempt);
        }
    }

    /** One line per peer and change: both lanes take the same way. */
    private void logPassage(Attempt attempt, Passage passage) {
        if (passage == loggedPassage || type != StreamType.MESSAGE) {
            return;
        }
        loggedPassage = passage;
        if (passage == Passage.CLEAR) {
            LOG.info("streams to peer {} at {} pass again", peer.id(), attempt.url);
            return;
        }
        LOG.warn(
                "messages to peer {} at {} go in batches of finite posts, because a proxy {}",
                peer.id(),
                attempt.url,
                passage == Passage.DELAYED
                        ? "delays the chunks of a stream. HAProxy needs: option http-no-delay"
                        : "buffers a stream, or does not respond before the end of its request. nginx needs: proxy_http_version 1.1; proxy_request_buffering off; client_max_body_size 0. Apache httpd cannot pass a stream");
    }

    private void learnMaxAge(Attempt ended) {
        long now = environment.scheduler().nanoTime();
        long age = now - ended.openedNanos;
        if (ended.isFinished) {
            proxiedAge.renewed(age);
        } else if (proxiedAge.lost(age, now)) {
            LOG.info(
                    "a proxy seems to end the {} stream to peer {} after {} ms; renewing it earlier",
                    type.label(),
                    peer.id(),
                    TimeUnit.NANOSECONDS.toMillis(age));
        }
    }

    // Ends.

    private void onLost(Attempt attempt) {
        if (attempt.isProxied()) {
            learnMaxAge(attempt);
        }
        loggedRefusals.clear();
        backoff.reset();
        // A peer that has just ended a stream properly is alive, and a dial that is given up drops the messages that
        // wait.
        patience = attempt.isFinished ? MAX_PATIENCE : Math.max(1, patience / 2);
        Attempt successor = attempt.successor;
        if (successor == null) {
            idle(attempt.isFinished ? 0 : backoff.nextNanos());
        } else {
            current = successor;
            closeIfMoved();
            successor.turn.complete(null);
        }
    }

    private void onRefused(Attempt attempt, RaftTransportException cause) {
        if (closed) {
            return;
        }
        if (current != null && attempt.equals(current.successor)) {
            current.successor = null;
            notRenewed(cause);
            return;
        }
        long took = environment.scheduler().nanoTime() - attempt.startNanos;

        if (!attempt.isAbandoned && attempt.stream != null && attempt.stream.mayBeBlockedByProxy()) {
            begin(new Attempt(attempt.url, true, new Blocked(cause, took)));
            return;
        }
        RefusalResponse response = cause.getCause() instanceof RefusalResponse given ? given : null;
        boolean isMembersReason = response != null && isMembersReason(response);
        if (response != null && !isMembersReason && !Refusal.meansUnavailable(response.status())) {
            // It may no longer know batches, and need not name its cluster when it does not know a path.
            prefersBatches = false;
        }
        Blocked first = attempt.blocked;
        if (first == null || isMembersReason || cause instanceof IncompatibleVersionException) {
            dialFailed(attempt, cause, took);
        } else {
            dialFailed(attempt, first.cause, first.tookNanos);
        }
    }

    /** Whether a member has refused for a reason of its own, and not because it does not know the path. */
    private static boolean isMembersReason(RefusalResponse response) {
        boolean isUnknownPath = response.status() == Refusal.METHOD_NOT_ALLOWED.status()
                || (response.status() == Refusal.NOT_FOUND.status()
                        && !response.body().startsWith(Refusal.SENDER_NOT_FOUND.words()));
        return response.header(Protocol.CLUSTER_ID) != null && !isUnknownPath;
    }

    private void dialFailed(Attempt attempt, RaftTransportException cause, long took) {
        renewing = false;
        misdirected = cause instanceof ClusterMismatchException
                || (cause.getCause() instanceof RefusalResponse response
                        && !Refusal.isFromMember(config.clusterId(), response::header));
        patience = took < config.timers().dialTimeout().toNanos() ? 1 : Math.min(2 * patience, MAX_PATIENCE);
        logOncePerOutage(attempt.url, cause);
        if (!attempt.isAbandoned) {
            environment.coupler().unreachable(peer.id(), type, cause);
        }
        if (cause instanceof RemovedMemberException removed) {
            environment.reports().removed(removed);
        }
        if (!(cause.getCause() instanceof RefusalResponse refusal)
                || refusal.status() == Refusal.TO_FIELD_MISMATCH.status()) {
            peer.urls().missed(attempt.url);
        }
        peer.dialFailed(type, attempt.url, cause);
        idle(pauseNanosAfter(attempt.url, cause));
    }

    private long pauseNanosAfter(URI url, RaftTransportException cause) {
        if (!cause.isPermanent()) {
            return backoff.nextNanos();
        }
        if (misdirected && !UrlHost.isLiteral(UrlHost.of(url).name())) {
            // The name may lead to the peer at any moment.
            return config.timers().redial().max().toNanos();
        }
        long refused = config.timers().redial().afterRejection().toNanos();
        return refused + Backoff.jitter(refused, environment.random());
    }

    /**
     * Each reason is logged once until the stream has been open again, since reasons may take turns. The time that a dial was given
     * changes from dial to dial, and is no news.
     */
    private void logOncePerOutage(URI url, RaftTransportException cause) {
        String refusal = cause.getMessage();
        String news = url + " " + MILLIS.matcher(refusal).replaceAll("");
        if (loggedRefusals.size() < MAX_LOGGED_REFUSALS && loggedRefusals.add(news)) {
            LOG.atLevel(environment.outageLevel())
                    .log(
                            "no {} stream to peer {}: {}; {}",
                            type.label(),
                            peer.id(),
                            refusal,
                            cause.isPermanent() ? "dialling again after a pause" : "dialling again");
        }
    }

    private void idle(long redialNanos) {
        current = null;
        if (byItself && !closed) {
            redial = after(redialNanos, this::dial);
        } else if (wanted) {
            dial();
        }
    }

    /** Whether the last dial reached another server than the peer. Any thread. */
    boolean isMisdirected() {
        return misdirected;
    }

    private List<String> namesAt(URI url) {
        return config.tls()
                .map(tls -> tls.binding().expectedNames(peer.id(), List.of(url)))
                .orElse(List.of());
    }

    /** Closes the stream if it was dialled at a URL, or checked by a name, that is no longer the peer's. */
    void closeIfMoved() {
        if (current != null
                && !(peer.urls().urls().contains(current.url)
                        && namesAt(current.url).equals(current.names))) {
            current.close(
                    new PeerUnreachableException("the server at " + current.url + " is no longer peer " + peer.id()));
        }
    }

    /** Closes the stream that is open or being dialled, and gives up a dial that waits for its end. */
    void abandon(Throwable cause) {
        if (wanted && !byItself) {
            // The coupler is told the outcome of every dial.
            peer.stats()
                    .dialAbandoned(
                            type,
                            new PeerUnreachableException("given up before it was dialled: " + Failures.brief(cause)));
        }
        wanted = false;
        if (current != null) {
            current.close(cause);
        }
    }

    /** Closes the stream, and dials no more. */
    void close(Throwable cause) {
        closed = true;
        redial.cancel();
        Attempt successor = current == null ? null : current.successor;
        abandon(cause);
        if (successor != null) {
            successor.close(cause);
        }
    }

    // Renewal.

    boolean isRenewing() {
        return renewing;
    }

    /**
     * Opens the stream again if it began with other certificates than new connections do.
     *
     * @param within after a random part of this time
     * @return whether it will be opened again
     */
    boolean renewIfOutdated(Duration within) {
        if (renewing || outdated() == null) {
            return false;
        }
        renewing = true;
        after(environment.random().nextLong(within.toNanos() + 1), this::renew);
        return true;
    }

    /** The stream that is open and has to be renewed; null if there is none. */
    private @Nullable Attempt outdated() {
        if (closed || current == null || !current.isOpen || current.isFinished || current.successor != null) {
            return null;
        }
        Optional<Object> now = connector.certificates(peer.urls().pick());
        return current.isNearKeyLimit || (now.isPresent() && !now.equals(current.certificates)) ? current : null;
    }

    private void renew() {
        Attempt old = outdated();
        if (old == null) {
            // It has ended, and is dialled with the new certificates anyway.
            renewing = false;
        } else if (peer.dialect() == Dialect.PUSH) {
            connector.verifyCertificates(
                    peer.urls().pick(),
                    refusal -> old.post(() -> refusal.ifPresentOrElse(this::notRenewed, old::finish)));
        } else {
            Attempt next = new Attempt(peer.urls().pick(), false, null);
            old.successor = next;
            next.open();
        }
    }

    private void notRenewed(RaftTransportException cause) {
        renewing = false;
        notRenewedLog.warn(
                LOG,
                "the {} stream with peer {} keeps its old certificates: {}",
                type.label(),
                peer.id(),
                cause.getMessage());
    }

    /** Finishes the stream that the peer has dialled, once this member's own stream shows that both accept newer certificates. */
    void renewServedIfOutdated() {
        boolean isServed = peer.dialect() == Dialect.ETCD && peer.isAttached(type);
        if (!isServed
                || acceptedCertificates.isEmpty()
                || acceptedCertificates.equals(firstCertificates)
                || acceptedCertificates.equals(servedCertificates)) {
            return;
        }
        servedCertificates = acceptedCertificates;
        // Other readers replace the stream themselves. A relay does not wait for that: it would close both halves.
        if (peer.duplicates().isDialedByEtcd(type) || !byItself) {
            LOG.info(
                    "ending the {} stream to peer {}, so that it dials again with {}",
                    type.label(),
                    peer.id(),
                    acceptedCertificates.get());
            peer.writer(type).finish();
        }
    }
}
