package dev.rafthttp.internal.client;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.snapshot.send.BodyWriter;
import dev.rafthttp.internal.snapshot.send.SnapshotDelivery;
import dev.rafthttp.internal.snapshot.send.SnapshotTransfer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.client.BufferingResponseListener;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/**
 * A single {@code POST /raft/snapshot} exchange.
 *
 * <p>Called by Jetty's threads. The transfer completes exactly once, when the exchange completes. A thread that aborts
 * the exchange first stores the cause in {@link #endCause}.
 */
final class OutboundSnapshot extends BufferingResponseListener implements SnapshotTransfer {
    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    private final PeerEnvironment environment;
    private final ClusterId cluster;
    private final MemberId peer;
    private final BodyWriter writer;
    private final SnapshotDelivery delivery;

    private final AbortableRequest request;
    private final RequestBodies.Streamed body = new RequestBodies.Streamed(Protocol.OCTETS, -1);
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();
    private final AtomicReference<@Nullable RaftTransportException> endCause = new AtomicReference<>();
    private volatile boolean isConnected;

    /** @param request the fully configured request, without a body */
    OutboundSnapshot(
            PeerEnvironment environment, MemberId peer, BodyWriter writer, SnapshotDelivery delivery, Request request) {
        super(MAX_RESPONSE_BYTES);
        this.environment = environment;
        this.cluster = environment.config().clusterId();
        this.peer = peer;
        this.writer = writer;
        this.delivery = delivery;
        // WIRE: like etcd, use chunked encoding even if the size is known. If the data turns out to have the wrong
        // size, the request can then be aborted before the receiver sees a complete body.
        this.request = new AbortableRequest(request.onRequestBegin(begun -> onConnected())
                .headers(fields -> fields.put(HttpHeader.TRANSFER_ENCODING, "chunked"))
                .onRequestSuccess(sent -> delivery.meter().enter(SnapshotProgress.State.COMPLETING))
                .body(body));
    }

    private void onConnected() {
        isConnected = true;
        delivery.begun();
    }

    @Override
    public CompletionStage<Void> send() {
        delivery.meter().resumed(0);
        PostDeadline.start(
                environment,
                request,
                environment.config().timers().snapshotTimeout().toNanos(),
                () -> false,
                writer::idleNanos);
        request.send(this);
        writer.writeTo(body);
        return outcome;
    }

    /** Aborts the transfer. The peer receives a truncated body and discards it. */
    @Override
    public void end(RaftTransportException cause) {
        endCause.compareAndSet(null, cause);
        body.fail(cause);
        request.abort(cause);
    }

    @Override
    public void onHeaders(Response response) {
        ResponseErrors.closeUnlessSuccess(cluster, response, HttpStatus.NO_CONTENT_204);
        super.onHeaders(response);
    }

    /**
     * Aborts the request if the peer rejected it. A successful response is not acted on until the whole request body
     * has been sent.
     */
    @Override
    public void onSuccess(Response response) {
        if (isRejection(response)) {
            end(rejectionError(response));
        }
    }

    @Override
    public void onComplete(Result result) {
        writer.close();
        RaftTransportException failure = failureOf(result);
        if (failure == null) {
            delivery.delivered();
            outcome.complete(null);
        } else {
            if (isRejection(result.getResponse())) {
                delivery.rejected(failure);
            } else {
                if (!isConnected && endCause.get() == null) {
                    delivery.unreachable(failure);
                }
                delivery.failed(failure);
            }
            outcome.completeExceptionally(failure);
        }
    }

    /** Returns whether the headers of an unsuccessful final response have been received. */
    private boolean isRejection(@Nullable Response response) {
        return response != null
                && response.getStatus() >= HttpStatus.OK_200
                && !ResponseErrors.isSuccess(cluster, response, HttpStatus.NO_CONTENT_204);
    }

    private @Nullable RaftTransportException failureOf(Result result) {
        Response response = result.getResponse();
        if (result.isSucceeded() && !isRejection(response)) {
            return null;
        }
        RaftTransportException abortCause = endCause.get();
        if (abortCause != null) {
            return abortCause;
        }
        if (response != null && isRejection(response)) {
            return rejectionError(response);
        }
        Throwable cause = result.getFailure();
        return PeerException.unreachable(
                "failed to send snapshot to peer " + peer + " at " + delivery.url() + ": " + Failures.brief(cause),
                cause);
    }

    private RaftTransportException rejectionError(Response response) {
        return ResponseErrors.ofPost(
                cluster, peer, delivery.url(), response, getContentAsString(StandardCharsets.UTF_8));
    }
}
