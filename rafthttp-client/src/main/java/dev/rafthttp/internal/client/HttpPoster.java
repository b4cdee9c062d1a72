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
import dev.rafthttp.internal.snapshot.send.Pacer;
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
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpStatus;

/** Posts messages to one peer's {@code /raft} endpoint. A MsgSnap is written within the snapshot rate limit. */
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
        AbortableRequest post = new AbortableRequest(http.newRequest(base));
        outcome.abortable(post::abort);
        headers.preparePost(post.request(), peer)
                .path(Protocol.PIPELINE_PATH)
                .headers(fields -> {
                    if (peer.dialect() == Dialect.PUSH) {
                        fields.put(UploadHeaders.CONTENT_DIGEST, UploadHeaders.crc32c(List.of(encoded)));
                    }
                })
                // Jetty fires this event once it has a connection, just before the first write.
                .onRequestBegin(request -> outcome.begun())
                .onRequestContent((request, content) -> outcome.progressed(content.remaining()))
                .onResponseHeaders(response ->
                        ResponseErrors.closeUnlessSuccess(headers.cluster(), response, HttpStatus.NO_CONTENT_204));
        // The read timeout corresponds to etcd's ConnReadTimeout.
        long readNanos = environment.config().timers().readTimeout().toNanos();
        long silenceNanos = peer.health().detector().closeNanos(readNanos);
        if (message.getType() == MessageType.MsgSnap) {
            Pacer pacer = new Pacer(environment.scheduler(), snapshotRate);
            setPacedBody(post, encoded, pacer, outcome);
            // The kernel buffers megabytes, so on a slow link a MsgSnap is still in transit long after its last write.
            PostDeadline.start(environment, post, silenceNanos, staysAlive(peer), pacer::nanosSinceWait);
        } else {
            post.request().body(RequestBodies.of(Protocol.PROTOBUF, List.of(encoded)));
            PostDeadline.start(environment, post, silenceNanos, () -> false, () -> Long.MAX_VALUE);
        }
        post.send(new BufferingResponseListener(MAX_RESPONSE_BYTES) {
            @Override
            public void onComplete(Result result) {
                Response response = result.getResponse();
                boolean accepted = ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.NO_CONTENT_204);
                // The write fails if the peer rejects the request before reading the whole body. In that case,
                // report the rejection rather than the write failure.
                if (result.getResponseFailure() != null || accepted && result.isFailed()) {
                    outcome.failed(result.getFailure());
                } else if (accepted) {
                    outcome.delivered();
                } else {
                    outcome.rejected(ResponseErrors.ofPost(
                            headers.cluster(), peer.id(), base, response, getContentAsString(StandardCharsets.UTF_8)));
                }
            }
        });
    }

    /** A paced body may take hours, so it ends early if the peer rejects it or is removed. */
    private void setPacedBody(AbortableRequest post, ByteBuffer message, Pacer pacer, Outcome outcome) {
        Peer peer = peerSupplier.get();
        Request.Content body = PacedBody.of(message, pacer, environment.executor(), waitNanos -> {
            outcome.paused(waitNanos);
            if (peer.isClosed()) {
                post.abort(PeerException.canceled("peer " + peer.id() + " has been removed or closed"));
            }
        });
        post.request().body(body).onResponseSuccess(response -> {
            if (!ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.NO_CONTENT_204)) {
                // Jetty would send the rest of the body before it completes the exchange.
                post.abort(new PeerException(FailureReason.REJECTED, "MsgSnap rejected"));
            }
        });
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
