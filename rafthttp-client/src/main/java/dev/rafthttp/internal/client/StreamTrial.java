package dev.rafthttp.internal.client;

import dev.rafthttp.PeerUnreachableException;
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
 * Tries whether a stream passes what is between this member and a peer: sends single bytes in a long request, which the peer
 * echoes, and compares their round trips with that of a probe. Jetty's threads call it, one step after the other.
 */
final class StreamTrial {

    /** HAProxy keeps a chunk back for 200 ms in each direction. */
    private static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /** One quick echo is enough. Only so many slow ones in a row are no accident. */
    private static final int ECHOES = 4;

    private final PeerEnvironment environment;
    private final HttpClient http;
    private final RequestHeaders headers;
    private final Peer peer;
    private final URI url;
    private final CompletableFuture<Passage> result = new CompletableFuture<>();
    private final AsyncRequestContent body = new AsyncRequestContent(Protocol.OCTETS);

    private volatile long sentNanos;
    private volatile long probeNanos = Long.MAX_VALUE;
    private int slowEchoes;

    StreamTrial(PeerEnvironment environment, HttpClient http, RequestHeaders headers, Peer peer, URI url) {
        this.environment = environment;
        this.http = http;
        this.headers = headers;
        this.peer = peer;
        this.url = url;
    }

    CompletionStage<Passage> run() {
        // The first may include a TLS handshake, and would hide a delay of the echo.
        probe(() -> probe(this::echo));
        return result;
    }

    private void probe(Runnable next) {
        http.newRequest(url)
                .tag(peer.id())
                .path(Protocol.PROBING_PATH)
                .timeout(timeoutNanos(), TimeUnit.NANOSECONDS)
                .onRequestHeaders(request -> sentNanos = now())
                .send(probe -> {
                    probeNanos = Math.min(probeNanos, now() - sentNanos);
                    // WIRE: a relay forwards a probe to etcd, whose response names no cluster. The echo's must.
                    if (probe.isSucceeded() && probe.getResponse().getStatus() == HttpStatus.OK_200) {
                        next.run();
                    } else {
                        result.complete(Passage.UNKNOWN);
                    }
                });
    }

    private long now() {
        return environment.scheduler().nanoTime();
    }

    private long timeoutNanos() {
        return peer.detector().closeNanos(environment.config().streamTimeout().toNanos());
    }

    private void echo() {
        http.newRequest(url)
                .tag(peer.id())
                .method(HttpMethod.POST)
                .path(Protocol.ECHO_PATH)
                .headers(headers)
                .headers(fields -> fields.put(Protocol.RAFT_TO, peer.id().toString())
                        .put(HttpHeader.EXPECT, HttpHeaderValue.CONTINUE.asString()))
                .timeout(timeoutNanos() + (ECHOES + 4) * probeNanos, TimeUnit.NANOSECONDS)
                .idleTimeout(0, TimeUnit.MILLISECONDS)
                .body(body)
                .onResponseHeaders(this::responded)
                .onResponseContent((response, echoed) -> echoed())
                .send(ended -> result.complete(Passage.BLOCKED));
    }

    private void responded(Response response) {
        if (HttpStatus.isInterim(response.getStatus())) {
            return;
        }
        if (ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.OK_200)) {
            InterimResponses.proceed(response.getRequest());
            sendByte();
            return;
        }
        // A member's own refusal has passed, and says nothing about the proxy.
        result.complete(response.getHeaders().contains(Protocol.CLUSTER_ID) ? Passage.UNKNOWN : Passage.BLOCKED);
        var ignored = response.abort(new PeerUnreachableException("the echo was refused"));
    }

    private void sendByte() {
        sentNanos = now();
        body.write(false, ByteBuffer.allocate(1), Callback.NOOP);
    }

    private void echoed() {
        boolean isQuick = now() - sentNanos - probeNanos < MAX_DELAY_NANOS;
        if (!isQuick && ++slowEchoes < ECHOES) {
            sendByte();
        } else if (result.complete(isQuick ? Passage.CLEAR : Passage.DELAYED)) {
            body.close();
        }
    }
}
