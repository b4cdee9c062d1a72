package dev.rafthttp.internal.client;

import dev.rafthttp.MemberId;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.internal.peer.Poster;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.util.Buffers;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.eclipse.jetty.client.BufferingResponseListener;
import org.eclipse.jetty.client.ByteBufferRequestContent;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;

/** Posts messages to one peer's {@code /raft}. */
final class HttpPoster implements Poster {

    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    private final HttpClient http;
    private final RequestHeaders headers;
    private final MemberId peer;
    private final LongSupplier idleNanos;
    private final boolean hasChecksums;

    /** @param idleNanos gives the silence after which the connection of a post counts as dead */
    HttpPoster(HttpClient http, RequestHeaders headers, MemberId peer, boolean hasChecksums, LongSupplier idleNanos) {
        this.hasChecksums = hasChecksums;
        this.idleNanos = idleNanos;
        this.http = http;
        this.headers = headers;
        this.peer = peer;
    }

    @Override
    public void post(URI base, Message message, Outcome outcome) {
        if (!http.isRunning()) {
            outcome.failed(new PeerUnreachableException("nothing is posted to peer " + peer + " at " + base
                    + " before the transport is started, or after it is closed"));
            return;
        }
        List<ByteBuffer> body = List.of(Buffers.split(ByteBuffer.wrap(message.toByteArray())));
        http.newRequest(base)
                .tag(peer)
                .method(HttpMethod.POST)
                .path(Protocol.PIPELINE_PATH)
                .headers(headers)
                .headers(fields -> {
                    if (hasChecksums) {
                        fields.put(UploadHeaders.CONTENT_DIGEST, UploadHeaders.crc32c(body));
                    }
                })
                .idleTimeout(idleNanos.getAsLong(), TimeUnit.NANOSECONDS)
                // At this event Jetty has a connection, and writes next.
                .onRequestBegin(request -> outcome.begun())
                .onResponseHeaders(response ->
                        ResponseErrors.closeUnlessSuccess(headers.cluster(), response, HttpStatus.NO_CONTENT_204))
                .body(new ByteBufferRequestContent(Protocol.PROTOBUF, body))
                .send(new BufferingResponseListener(MAX_RESPONSE_BYTES) {
                    @Override
                    public void onComplete(Result result) {
                        Response response = result.getResponse();
                        boolean taken =
                                ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.NO_CONTENT_204);
                        // If a peer refuses before it has read the whole body, the request fails, but the refusal
                        // counts.
                        if (result.getResponseFailure() != null || taken && result.isFailed()) {
                            outcome.failed(result.getFailure());
                        } else if (taken) {
                            outcome.delivered();
                        } else {
                            outcome.refused(ResponseErrors.ofPost(
                                    headers.cluster(),
                                    peer,
                                    base,
                                    response,
                                    getContentAsString(StandardCharsets.UTF_8)));
                        }
                    }
                });
    }
}
