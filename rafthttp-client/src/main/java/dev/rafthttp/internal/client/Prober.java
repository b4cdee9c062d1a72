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
 * Periodically requests a peer's time to measure its health, round-trip time and clock difference, like etcd's {@code
 * addPeerToProber}. At most one probe is in flight.
 */
final class Prober {
    private static final Logger LOG = LoggerFactory.getLogger(Prober.class);

    private static final int MAX_RESPONSE_BYTES = 4 << 10;

    /** WIRE: the response is {@code {"OK":true,"Now":"2015-10-21T07:28:00.123456789Z"}}. Only {@code Now} is used. */
    private static final Pattern NOW = Pattern.compile("\"Now\"\\s*:\\s*\"([^\"]{1,64})\"");

    /** As in etcd, larger differences are logged because they distort leases and log timestamps. */
    private static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofSeconds(1);

    /**
     * While streams provide liveness and round-trip times, one probe in ten is enough to check the clock. By default
     * this matches etcd's 30 s interval.
     */
    private static final int MAX_SKIPPED = 9;

    /** Interval between repeated clock difference warnings. */
    private static final long CLOCK_LOG_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final PeerEnvironment environment;
    private final HttpClient http;
    private final Peer peer;
    private final BooleanSupplier isMisdirected;

    /** The value of {@code peer.activeSince()} at the last probe, or empty if that probe failed. */
    private volatile Optional<Instant> provedSince = Optional.empty();

    /** Accessed only by the timer thread. */
    private int skipped;

    private boolean hasLoggedClock;
    private long loggedNanos;
    private volatile boolean underWay;
    private volatile Cancellable probes = Cancellable.NONE;
    private volatile boolean closed;

    /** @param isMisdirected whether stream dials indicate that the URL points to a server other than the peer */
    Prober(PeerEnvironment environment, HttpClient http, Peer peer, BooleanSupplier isMisdirected) {
        this.isMisdirected = isMisdirected;
        this.environment = environment;
        this.http = http;
        this.peer = peer;
    }

    /** Starts probing. Must be called only once. */
    void start() {
        long interval = environment.config().timers().probeInterval().toNanos();
        // Randomize the initial delay so that members started together do not probe in lockstep.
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
                // Exclude the connect time from the round-trip time.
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

    /**
     * WIRE: rafthttp includes its cluster and member IDs in the response. etcd does not, so its identity is inferred
     * from stream dials.
     */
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

    /** @param theirs the peer's time, or empty if the probe failed */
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
        // TimeUnit saturates instead of overflowing for differences above 292 years, such as to Go's zero time.
        peer.stats().probed(new ProbeStatus(true, roundTripNanos, TimeUnit.NANOSECONDS.convert(difference)));
    }

    /**
     * Returns the smallest possible clock difference, given that the peer may have read its clock at any point during
     * the round trip.
     */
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
