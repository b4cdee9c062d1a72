package dev.rafthttp.internal.client;

import com.google.protobuf.CodedOutputStream;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.snapshot.SnapshotScheduler;
import dev.rafthttp.internal.snapshot.SnapshotTransfer;
import dev.rafthttp.internal.snapshot.SourceReader;
import dev.rafthttp.internal.util.Buffers;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.client.AsyncRequestContent;
import org.eclipse.jetty.client.BufferingResponseListener;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * A single {@code POST /raft/snapshot} exchange.
 *
 * <p>Called by Jetty's threads. The transfer completes exactly once, when the exchange completes. A thread that aborts
 * the exchange first stores the cause in {@link #endCause}.
 */
final class OutboundSnapshot extends BufferingResponseListener implements SnapshotTransfer {
    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    /** Maximum size of a single write. */
    private static final int BUFFER_BYTES = 64 << 10;

    private final ClusterId cluster;
    private final MemberId peer;
    private final Message message;
    private final SourceReader data;
    private final SnapshotDelivery delivery;
    private final SnapshotScheduler.Share pacing;
    private final PeerEnvironment environment;

    /** The buffer shared by reads and writes. No lock is needed, because a read and a write never overlap. */
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    private final AbortableRequest request;
    private final AsyncRequestContent body = new AsyncRequestContent(Protocol.OCTETS);
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();
    private final AtomicReference<@Nullable RaftTransportException> endCause = new AtomicReference<>();

    /** @param request the fully configured request, without a body */
    OutboundSnapshot(
            PeerEnvironment environment,
            MemberId peer,
            Message message,
            SourceReader data,
            SnapshotDelivery delivery,
            SnapshotScheduler.Share pacing,
            Request request) {
        super(MAX_RESPONSE_BYTES);
        this.cluster = environment.config().clusterId();
        this.peer = peer;
        this.message = message;
        this.data = data;
        this.delivery = delivery;
        this.pacing = pacing;
        this.environment = environment;
        // WIRE: like etcd, use chunked encoding even if the size is known. If the data turns out to have the wrong
        // size, the request can then be aborted before the receiver sees a complete body.
        this.request = new AbortableRequest(
                request.onRequestBegin(begun -> delivery.begun()).body(body));
    }

    @Override
    public CompletionStage<Void> send() {
        // Allocate the prefix before sending the request, so that an OutOfMemoryError cannot leave the request open.
        ByteBuffer prefix = prefix();
        delivery.meter().resumed(0);
        request.send(this);
        ByteBuffer[] pieces = Buffers.split(prefix);
        for (int i = 0; i < pieces.length; i++) {
            write(pieces[i], i == pieces.length - 1 ? this::readNext : () -> {});
        }
        return outcome;
    }

    private void readNext() {
        data.read(
                buffer.clear().limit(pacing.pieceBytes(BUFFER_BYTES, 0)),
                this::onRead,
                cause -> end(new PeerUnreachableException(
                        "failed to send snapshot to peer " + peer + ": " + cause.getMessage(), cause)));
    }

    private void onRead(int count) {
        if (count < 0) {
            delivery.meter().enter(SnapshotProgress.State.COMPLETING);
            body.close();
            return;
        }
        Runnable write = () -> write(buffer.flip(), this::readNext);
        long wait = pacing.reserve(count);
        if (wait == 0) {
            write.run();
        } else {
            environment.scheduler().schedule(() -> environment.executor().execute(write), wait);
        }
    }

    private void write(ByteBuffer piece, Runnable next) {
        int bytes = piece.remaining();
        Runnable written = () -> {
            delivery.wrote(bytes);
            delivery.meter().add(bytes);
            next.run();
        };
        // Ignore write failures here. They also fail the exchange, so onComplete() reports them.
        body.write(false, piece, Callback.from(Callback.InvocationType.NON_BLOCKING, written, cause -> {}));
    }

    private ByteBuffer prefix() {
        int size = message.getSerializedSize();
        ByteBuffer prefix = ByteBuffer.allocate(Long.BYTES + size).putLong(size);
        try {
            CodedOutputStream out = CodedOutputStream.newInstance(prefix);
            message.writeTo(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("failed to serialize the snapshot message", e);
        }
        return prefix.flip();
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
        RaftTransportException failure = failureOf(result);
        if (failure == null) {
            delivery.delivered();
            outcome.complete(null);
        } else {
            if (isRejection(result.getResponse())) {
                delivery.rejected(failure);
            } else {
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
        return new PeerUnreachableException(
                "failed to send snapshot to peer " + peer + " at " + delivery.url() + ": " + Failures.brief(cause),
                cause);
    }

    private RaftTransportException rejectionError(Response response) {
        return ResponseErrors.ofPost(
                cluster, peer, delivery.url(), response, getContentAsString(StandardCharsets.UTF_8));
    }
}
