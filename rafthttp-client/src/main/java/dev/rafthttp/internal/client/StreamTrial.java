package dev.rafthttp.internal.client;

import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.Connector.Passage;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.client.AsyncRequestContent;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.Callback;

/**
 * Tests whether streaming to a peer works. The trial sends single bytes in a long-lived request, and the peer echoes
 * each byte.
 *
 * <p>A slow or missing echo alone is inconclusive, because either process or the network may be overloaded. A buffering
 * proxy is detected only if probes, which are ordinary requests sent later, overtake the echo. If the probes also fail,
 * the result is {@link Passage#UNKNOWN}.
 *
 * <p>Each instance can be used only once. Its methods are called by Jetty's threads and the timer thread.
 */
final class StreamTrial {

    /**
     * The longest acceptable echo delay. It is low enough to detect HAProxy, which delays each chunk by 200 ms in each
     * direction.
     */
    private static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /**
     * The number of consecutive probes that must overtake the echo. One is not enough, because a single probe can
     * overtake the echo when a paused process resumes.
     */
    private static final int REQUIRED_OVERTAKES = 4;

    private final PeerEnvironment environment;
    private final HttpClient http;
    private final RequestHeaders headers;
    private final Peer peer;
    private final URI url;
    private final long timeoutNanos;
    private final CompletableFuture<Passage> result = new CompletableFuture<>();
    private final AsyncRequestContent body = new AsyncRequestContent(Protocol.OCTETS);

    /** Completes with the arrival time of the next part of the echo: first the headers, then each byte. */
    private volatile CompletableFuture<Long> arrival = new CompletableFuture<>();

    private volatile boolean isSent;

    /** @param timeoutNanos the timeout for each probe and each part of the echo */
    StreamTrial(
            PeerEnvironment environment,
            HttpClient http,
            RequestHeaders headers,
            Peer peer,
            URI url,
            long timeoutNanos) {
        this.environment = environment;
        this.http = http;
        this.headers = headers;
        this.peer = peer;
        this.url = url;
        this.timeoutNanos = timeoutNanos;
    }

    CompletionStage<Passage> run() {
        probe(this::openEcho);
        return result;
    }

    private void probe(Runnable next) {
        http.newRequest(url)
                .tag(peer.id())
                .path(Protocol.PROBING_PATH)
                .timeout(timeoutNanos, TimeUnit.NANOSECONDS)
                .send(probe -> {
                    // WIRE: do not require a cluster ID in the probe response. A relay forwards probes to etcd, which
                    // does not send that header.
                    if (probe.isFailed() || probe.getResponse().getStatus() != HttpStatus.OK_200) {
                        result.complete(Passage.UNKNOWN);
                    } else if (!result.isDone()) {
                        next.run();
                    }
                });
    }

    private void openEcho() {
        CompletableFuture<Long> accepted = arrival;
        AbortableRequest echo = new AbortableRequest(http.newRequest(url)
                .tag(peer.id())
                .method(HttpMethod.POST)
                .path(Protocol.ECHO_PATH)
                .headers(headers)
                .headers(fields -> fields.put(Protocol.RAFT_TO, peer.id().toString())
                        .put(HttpHeader.EXPECT, HttpHeaderValue.CONTINUE.asString()))
                .idleTimeout(0, TimeUnit.MILLISECONDS)
                .body(body)
                .onRequestHeaders(sending -> {
                    isSent = true;
                    scheduleTimeout(accepted);
                })
                .onResponseHeaders(this::onHeaders)
                .onResponseContent((response, echoed) -> arrival.complete(now())));
        result.thenAccept(passage -> {
            if (passage == Passage.CLEAR || passage == Passage.DELAYED) {
                body.close();
            } else {
                echo.abort(new PeerUnreachableException("stream echo test failed"));
            }
        });
        echo.send(ended -> {
            if (isSent) {
                blockedIfOvertaken(arrival, REQUIRED_OVERTAKES);
            } else {
                result.complete(Passage.UNKNOWN);
            }
        });
    }

    private void scheduleTimeout(CompletableFuture<Long> awaited) {
        environment.scheduler().schedule(() -> blockedIfOvertaken(awaited, REQUIRED_OVERTAKES), timeoutNanos);
    }

    private void blockedIfOvertaken(CompletableFuture<Long> awaited, int probes) {
        if (awaited.isDone() || result.isDone()) {
            return;
        }
        if (probes == 0) {
            result.complete(Passage.BLOCKED);
        } else {
            probe(() -> blockedIfOvertaken(awaited, probes - 1));
        }
    }

    private void onHeaders(Response response) {
        if (HttpStatus.isInterim(response.getStatus())) {
            return;
        }
        if (ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.OK_200)) {
            arrival.complete(now());
            InterimResponses.proceed(response.getRequest());
            // Send a warm-up probe first. A probe that has to open a new connection is so slow that it could hide a
            // delayed echo.
            probe(() -> race(REQUIRED_OVERTAKES));
        } else {
            // A rejection from a member is inconclusive. Any other error response comes from a proxy.
            result.complete(response.getHeaders().contains(Protocol.CLUSTER_ID) ? Passage.UNKNOWN : Passage.BLOCKED);
        }
    }

    /**
     * Sends a byte followed by a probe. Repeats until an echo arrives in time, or until {@code rounds} echoes have been
     * late.
     */
    private void race(int rounds) {
        CompletableFuture<Long> echoed = new CompletableFuture<>();
        arrival = echoed;
        scheduleTimeout(echoed);
        body.write(false, ByteBuffer.allocate(1), Callback.NOOP);
        probe(() -> {
            long probeNanos = now();
            echoed.thenAccept(echoNanos -> {
                if (echoNanos - probeNanos < MAX_DELAY_NANOS) {
                    result.complete(Passage.CLEAR);
                } else if (rounds == 1) {
                    result.complete(Passage.DELAYED);
                } else {
                    race(rounds - 1);
                }
            });
        });
    }

    private long now() {
        return environment.scheduler().nanoTime();
    }
}
