package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.snapshot.send.BodyWriter;
import dev.rafthttp.internal.snapshot.send.SnapshotClient;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.eclipse.jetty.client.BufferingResponseListener;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;

/**
 * Sends the posts to one peer: a message to {@code /raft}, or a snapshot with its data to {@code /raft/snapshot}. Every
 * snapshot is written within the snapshot rate limit.
 */
final class HttpPoster implements Poster {

    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    private final PeerEnvironment environment;
    private final HttpClient http;
    private final RequestHeaders headers;
    private final SnapshotRateLimiter snapshotRate;
    private final Supplier<Peer> peerSupplier;

    /** @param peerSupplier supplies the peer, which is created after its poster */
    HttpPoster(
            PeerEnvironment environment,
            HttpClient http,
            RequestHeaders headers,
            SnapshotRateLimiter snapshotRate,
            Supplier<Peer> peerSupplier) {
        this.environment = environment;
        this.http = http;
        this.headers = headers;
        this.snapshotRate = snapshotRate;
        this.peerSupplier = peerSupplier;
    }

    @Override
    public void post(URI base, Message message, Outcome outcome) {
        Peer peer = peerSupplier.get();
        if (!http.isRunning()) {
            outcome.failed(new PeerException(FailureReason.CANNOT_SEND, "transport is not running"));
            return;
        }
        ByteBuffer encoded = ByteBuffer.wrap(message.toByteArray());
        AbortableRequest post = prepare(base, Protocol.PIPELINE_PATH, outcome);
        if (peer.dialect() == Dialect.PUSH) {
            post.request()
                    .headers(
                            fields -> fields.put(UploadHeaders.CONTENT_DIGEST, UploadHeaders.crc32c(List.of(encoded))));
        }
        // The read timeout corresponds to etcd's ConnReadTimeout.
        long readNanos = environment.config().timers().readTimeout().toNanos();
        long silenceNanos = peer.health().detector().closeNanos(readNanos);
        if (message.getType() != MessageType.MsgSnap) {
            post.request().body(RequestBodies.of(Protocol.PROTOBUF, List.of(encoded)));
            PostDeadline.start(environment, post, silenceNanos, () -> false, () -> Long.MAX_VALUE);
            send(post, base, outcome);
            return;
        }
        BodyWriter body = BodyWriter.of(environment, snapshotRate, encoded, waitNanos -> {
            outcome.paused(waitNanos);
            // The pipeline does not abort its posts, and a paced one may take hours.
            if (peer.isClosed()) {
                post.abort(PeerException.canceled("peer " + peer.id() + " has been removed or closed"));
            }
        });
        // The kernel buffers megabytes, so on a slow link a MsgSnap is still in transit long after its last write.
        PostDeadline.start(environment, post, silenceNanos, staysAlive(peer), body::idleNanos);
        sendPaced(post, base, Protocol.PROTOBUF, body, outcome);
    }

    /** Implements {@link SnapshotClient#post}. */
    void postSnapshot(URI base, BodyWriter body, Outcome outcome) {
        // WIRE: omit "Expect: 100-continue". If Go's server rejects a request with that header partway through the
        // body, it does not drain the rest of the body. The connection is then reset, and the response is lost.
        AbortableRequest post = prepare(base, Protocol.SNAPSHOT_PATH, outcome);
        post.request().headers(fields -> fields.put(HttpHeader.TRANSFER_ENCODING, "chunked"));
        long silenceNanos = environment.config().timers().snapshotTimeout().toNanos();
        PostDeadline.start(environment, post, silenceNanos, () -> false, body::idleNanos);
        sendPaced(post, base, Protocol.OCTETS, body, outcome);
    }

    private AbortableRequest prepare(URI base, String path, Outcome outcome) {
        AbortableRequest post = new AbortableRequest(headers.preparePost(http.newRequest(base), peerSupplier.get())
                .path(path)
                // Jetty fires this event once it has a connection, just before the first write.
                .onRequestBegin(request -> outcome.begun())
                .onRequestContent((request, content) -> outcome.progressed(content.remaining()))
                .onRequestSuccess(request -> outcome.written())
                .onResponseHeaders(response ->
                        ResponseErrors.closeUnlessSuccess(headers.cluster(), response, HttpStatus.NO_CONTENT_204)));
        outcome.abortable(post::abort);
        return post;
    }

    private void sendPaced(AbortableRequest post, URI base, String contentType, BodyWriter body, Outcome outcome) {
        RequestBodies.Streamed content = new RequestBodies.Streamed(contentType, body.length());
        post.request().body(content).onComplete(result -> body.close()).onResponseSuccess(response -> {
            if (!isAccepted(response)) {
                // Jetty would send the rest of the body before it completes the exchange.
                post.abort(new PeerException(FailureReason.REJECTED, "snapshot rejected"));
            }
        });
        send(post, base, outcome);
        body.writeTo(content);
    }

    private void send(AbortableRequest post, URI base, Outcome outcome) {
        post.send(new BufferingResponseListener(MAX_RESPONSE_BYTES) {
            @Override
            public void onComplete(Result result) {
                Response response = result.getResponse();
                // The write fails if the peer rejects the request before reading the whole body. In that case,
                // report the rejection rather than the write failure.
                if (result.getResponseFailure() != null || (isAccepted(response) && result.isFailed())) {
                    outcome.failed(result.getFailure());
                } else if (isAccepted(response)) {
                    outcome.delivered();
                } else {
                    String text = getContentAsString(StandardCharsets.UTF_8);
                    outcome.rejected(ResponseErrors.ofPost(
                            headers.cluster(), peerSupplier.get().id(), base, response, text));
                }
            }
        });
    }

    private boolean isAccepted(Response response) {
        return ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.NO_CONTENT_204);
    }

    /** Returns a condition that holds while the peer is known to be alive, and has not restarted since this call. */
    private static BooleanSupplier staysAlive(Peer peer) {
        Incarnation addressee = peer.identity().incarnation();
        Optional<Instant> activeSince = peer.activeSince();
        // WIRE: etcd states no incarnation, so any interruption of its streams may have been a restart.
        BooleanSupplier isSameNode = addressee == null
                ? () -> activeSince.equals(peer.activeSince())
                : () -> addressee.equals(peer.identity().incarnation());
        return () -> peer.health().isKnownAlive() && isSameNode.getAsBoolean();
    }
}
