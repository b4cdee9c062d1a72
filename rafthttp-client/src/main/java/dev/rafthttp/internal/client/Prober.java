package dev.rafthttp.internal.client;

import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.concurrent.Backoff;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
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

    /** Clock differences above this threshold are logged, as in etcd, because they affect leases and log timestamps. */
    private static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofSeconds(1);

    /**
     * The maximum number of consecutive probes to skip while open streams already provide liveness and round-trip
     * times. In that state, probes are needed only to check the peer's clock. With the default settings, one probe is
     * still sent every 30 s, as in etcd.
     */
    private static final int MAX_SKIPPED = 9;

    /** Interval between repeated clock difference warnings. */
    private static final long CLOCK_LOG_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final PeerEnvironment environment;
    private final HttpClient http;
    private final Peer peer;
    private final BooleanSupplier isMisdirected;

    /** The value of {@code peer.activeSince()} at the last probe, or empty if that probe failed. */
    private volatile Optional<Instant> activeSinceAtLastProbe = Optional.empty();

    /** Accessed only by the timer thread. */
    private int skipped;

    private boolean hasLoggedClock;
    private long loggedNanos;
    private volatile boolean inFlight;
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
        if (inFlight || (isMonitoredByStreams() && ++skipped <= MAX_SKIPPED)) {
            return;
        }
        skipped = 0;
        URI url = peer.urls().pick();
        long interval = environment.config().timers().probeInterval().toNanos();
        try {
            inFlight = true;
            sendProbe(url, interval);
        } catch (Throwable e) {
            inFlight = false;
            LOG.error("failed to probe peer {} at {}", peer.id(), url, e);
        }
    }

    private boolean isMonitoredByStreams() {
        return peer.health().hasStreamRoundTrips()
                && activeSinceAtLastProbe.isPresent()
                && activeSinceAtLastProbe.equals(peer.activeSince());
    }

    private void sendProbe(URI url, long interval) {
        AtomicLong start = new AtomicLong(environment.scheduler().nanoTime());
        http.newRequest(url)
                .tag(peer.id())
                .path(Protocol.PROBING_PATH)
                .timeout(peer.health().detector().dialNanos(interval), TimeUnit.NANOSECONDS)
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
                            Optional<Instant> peerTime = isPeer && result.isSucceeded()
                                    ? parseTime(getContentAsString(StandardCharsets.UTF_8))
                                    : Optional.empty();
                            if (peerTime.isPresent()) {
                                peer.identity()
                                        .probed(Incarnation.of(
                                                result.getResponse().getHeaders()::get));
                            }
                            recordResult(roundTrip, peerTime);
                        } finally {
                            inFlight = false;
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
                        && RejectionReason.isFromMember(environment.config().clusterId(), headers::get);
    }

    /** @param peerTime the peer's time, or empty if the probe failed */
    private void recordResult(long roundTripNanos, Optional<Instant> peerTime) {
        if (closed) {
            return;
        }
        boolean healthy = peerTime.isPresent();
        activeSinceAtLastProbe = healthy ? peer.activeSince() : Optional.empty();
        if (!healthy) {
            peer.health().probed(new ProbeStatus(false, 0, 0));
            return;
        }
        Duration difference = clockDifference(peerTime.orElseThrow(), roundTripNanos);
        logClockDifference(difference);
        // TimeUnit saturates instead of overflowing if the difference exceeds 292 years, for example if the peer
        // reports Go's zero time.
        peer.health().probed(new ProbeStatus(true, roundTripNanos, TimeUnit.NANOSECONDS.convert(difference)));
    }

    /**
     * Returns the smallest possible clock difference, given that the peer may have read its clock at any point during
     * the round trip.
     */
    private Duration clockDifference(Instant peerTime, long roundTripNanos) {
        Instant received = environment.scheduler().now();
        Instant sent = received.minusNanos(roundTripNanos);
        if (peerTime.isAfter(received)) {
            return Duration.between(received, peerTime);
        }
        return peerTime.isBefore(sent) ? Duration.between(sent, peerTime) : Duration.ZERO;
    }

    private void logClockDifference(Duration difference) {
        long now = environment.scheduler().nanoTime();
        if (difference.abs().compareTo(MAX_CLOCK_DIFFERENCE) > 0
                && (!hasLoggedClock || now - loggedNanos >= CLOCK_LOG_NANOS)) {
            hasLoggedClock = true;
            loggedNanos = now;
            LOG.warn(
                    "clock of peer {} differs from the local clock by {} ms",
                    peer.id(),
                    TimeUnit.MILLISECONDS.convert(difference));
        }
    }

    private Optional<Instant> parseTime(String body) {
        Matcher matcher = NOW.matcher(body);
        if (!matcher.find()) {
            return Optional.empty();
        }
        try {
            return Optional.of(OffsetDateTime.parse(matcher.group(1)).toInstant());
        } catch (DateTimeParseException e) {
            LOG.debug(
                    "probe response from peer {} has an invalid RFC 3339 timestamp: \"{}\"",
                    peer.id(),
                    matcher.group(1));
            return Optional.empty();
        }
    }
}
