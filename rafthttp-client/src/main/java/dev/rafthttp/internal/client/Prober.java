package dev.rafthttp.internal.client;

import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.client.BufferingResponseListener;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks one peer for its time at intervals, and so learns whether the peer responds, how fast, and how far its clock
 * differs; etcd's {@code addPeerToProber}. One probe at a time.
 */
final class Prober {
    private static final Logger LOG = LoggerFactory.getLogger(Prober.class);

    private static final int MAX_RESPONSE_BYTES = 4 << 10;

    /** WIRE: {@code {"OK":true,"Now":"2015-10-21T07:28:00.123456789Z"}}; a probe reads nothing else of the JSON. */
    private static final Pattern NOW = Pattern.compile("\"Now\"\\s*:\\s*\"([^\"]{1,64})\"");

    /** A larger difference is logged, as in etcd, because leases and logs begin to look wrong. */
    private static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofSeconds(1);

    /** While streams show that the peer is alive, and how far away, one probe in ten is enough for its clock. By default that is etcd's 30 s. */
    private static final int MAX_SKIPPED = 9;

    /** A difference that stays is logged again after this time. */
    private static final long CLOCK_LOG_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final PeerEnvironment environment;
    private final HttpClient http;
    private final Peer peer;
    private final BooleanSupplier isMisdirected;

    /** Since when the peer had been active at the last probe to which it responded. */
    private volatile Optional<Instant> provedSince = Optional.empty();

    /** Belongs to the timer. */
    private int skipped;

    private boolean hasLoggedClock;
    private long loggedNanos;
    private volatile boolean underWay;
    private volatile Cancellable probes = Cancellable.NONE;
    private volatile boolean closed;

    /** @param isMisdirected whether the dials of streams show that the URL leads to another server than the peer */
    Prober(PeerEnvironment environment, HttpClient http, Peer peer, BooleanSupplier isMisdirected) {
        this.isMisdirected = isMisdirected;
        this.environment = environment;
        this.http = http;
        this.peer = peer;
    }

    /** Begins to probe. Call once. */
    void start() {
        long interval = environment.config().timers().probeInterval().toNanos();
        // Begins after a random time, so that members that start together do not probe together.
        probes = environment.scheduler().repeat(this::probe, Backoff.jitter(interval, environment.random()), interval);
        if (closed) {
            probes.cancel();
        }
    }

    void close() {
        closed = true;
        probes.cancel();
    }

    private void probe() {
        if (underWay || (isKnownFromStreams() && ++skipped <= MAX_SKIPPED)) {
            return;
        }
        skipped = 0;
        URI url = peer.urls().pick();
        long interval = environment.config().timers().probeInterval().toNanos();
        try {
            underWay = true;
            ask(url, interval);
        } catch (RuntimeException | Error e) {
            underWay = false;
            LOG.error("peer {} at {} could not be probed", peer.id(), url, e);
        }
    }

    private boolean isKnownFromStreams() {
        return peer.stats().hasStreamRoundTrips() && provedSince.isPresent() && provedSince.equals(peer.activeSince());
    }

    private void ask(URI url, long interval) {
        AtomicLong start = new AtomicLong(environment.scheduler().nanoTime());
        http.newRequest(url)
                .tag(peer.id())
                .path(Protocol.PROBING_PATH)
                .timeout(peer.stats().detector().dialNanos(interval), TimeUnit.NANOSECONDS)
                // The time to connect is no part of a round trip.
                .onRequestHeaders(request -> start.set(environment.scheduler().nanoTime()))
                .send(new BufferingResponseListener(MAX_RESPONSE_BYTES) {
                    private boolean isPeer;

                    @Override
                    public void onHeaders(Response response) {
                        isPeer = isFromPeer(response);
                        if (!isPeer) {
                            AnyHostClient.closeAfter(response);
                        }
                        super.onHeaders(response);
                    }

                    @Override
                    public void onComplete(Result result) {
                        long roundTrip = Math.max(1, environment.scheduler().nanoTime() - start.get());
                        try {
                            Optional<Instant> theirs = isPeer && result.isSucceeded()
                                    ? timeIn(getContentAsString(StandardCharsets.UTF_8))
                                    : Optional.empty();
                            if (theirs.isPresent()) {
                                peer.duplicates()
                                        .probed(result.getResponse()
                                                .getHeaders()
                                                .get(Protocol.INSTANCE_DIGEST));
                            }
                            probed(url, roundTrip, theirs);
                        } finally {
                            underWay = false;
                        }
                    }
                });
    }

    /** WIRE: our transports name their cluster and member. etcd names neither, so only the dials tell who it is. */
    private boolean isFromPeer(Response response) {
        if (response.getStatus() != HttpStatus.OK_200) {
            return false;
        }
        HttpFields headers = response.getHeaders();
        String member = headers.get(Protocol.SERVER_FROM);
        return member == null
                ? !isMisdirected.getAsBoolean()
                : member.equals(peer.id().toString())
                        && Refusal.isFromMember(environment.config().clusterId(), headers::get);
    }

    /** @param theirs the peer's time; empty if the peer did not respond */
    private void probed(URI url, long roundTripNanos, Optional<Instant> theirs) {
        if (closed) {
            return;
        }
        boolean healthy = theirs.isPresent();
        provedSince = healthy ? peer.activeSince() : Optional.empty();
        if (!healthy) {
            peer.stats().probed(new ProbeStatus(false, 0, 0));
            return;
        }
        Duration difference = clockDifference(theirs.orElseThrow(), roundTripNanos);
        logIfNews(difference);
        // A long of nanoseconds holds 292 years. TimeUnit converts a larger difference, such as to Go's zero time, to
        // the largest long.
        peer.stats().probed(new ProbeStatus(true, roundTripNanos, TimeUnit.NANOSECONDS.convert(difference)));
    }

    /** The least difference that explains the peer's time, which it may have read at any moment of the round trip. */
    private Duration clockDifference(Instant theirs, long roundTripNanos) {
        Instant received = environment.scheduler().now();
        Instant sent = received.minusNanos(roundTripNanos);
        if (theirs.isAfter(received)) {
            return Duration.between(received, theirs);
        }
        return theirs.isBefore(sent) ? Duration.between(sent, theirs) : Duration.ZERO;
    }

    private void logIfNews(Duration difference) {
        long now = environment.scheduler().nanoTime();
        if (difference.abs().compareTo(MAX_CLOCK_DIFFERENCE) > 0
                && (!hasLoggedClock || now - loggedNanos >= CLOCK_LOG_NANOS)) {
            hasLoggedClock = true;
            loggedNanos = now;
            LOG.warn(
                    "the clock of peer {} differs from ours by {} ms",
                    peer.id(),
                    TimeUnit.MILLISECONDS.convert(difference));
        }
    }

    private Optional<Instant> timeIn(String body) {
        Matcher matcher = NOW.matcher(body);
        if (!matcher.find()) {
            return Optional.empty();
        }
        try {
            return Optional.of(OffsetDateTime.parse(matcher.group(1)).toInstant());
        } catch (DateTimeParseException e) {
            LOG.debug("peer {} gives its time as \"{}\", which is not RFC 3339", peer.id(), matcher.group(1));
            return Optional.empty();
        }
    }
}
