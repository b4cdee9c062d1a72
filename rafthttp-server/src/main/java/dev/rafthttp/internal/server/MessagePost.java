package dev.rafthttp.internal.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.http.LingeringClose;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Handles one {@code POST /raft} request: buffers, validates and delivers the message, then responds. */
final class MessagePost implements ContentReader.Sink {

    private final PeerEnvironment environment;
    private final Admission admission;
    private final Rejections rejections;
    private final AdmittedPost post;
    private final AsyncContext exchange;
    private final Quota.Charge charge;
    private final Executor decoder;
    private final BodyBuffer body;

    /**
     * The sink that discards the rest of the body after an early rejection. Null unless the request was rejected early.
     */
    private @Nullable LingeringClose drain;

    /** @param contentLength the Content-Length, or -1 if the body is chunked */
    MessagePost(
            PeerEnvironment environment,
            Admission admission,
            Rejections rejections,
            AdmittedPost post,
            AsyncContext exchange,
            long contentLength) {
        this.environment = environment;
        this.admission = admission;
        this.rejections = rejections;
        this.post = post;
        this.exchange = exchange;
        this.charge = post.quota().open();
        this.decoder = post.sender().isPresent()
                ? environment.executor()
                : Exchanges.executor((HttpServletRequest) exchange.getRequest(), environment.executor());
        this.body = new BodyBuffer(environment, environment.config().maxMessageBytes(), contentLength, charge);
    }

    @Override
    public boolean bytes(ByteBuffer chunk) throws IOException {
        if (drain != null) {
            return drain.bytes(chunk);
        }
        try {
            body.add(chunk);
        } catch (RejectedException e) {
            rejectEarly(e.rejection());
        } catch (MemoryLimitException e) {
            rejectEarly(outOfMemory(e));
        }
        return true;
    }

    private void rejectEarly(Rejection rejection) {
        body.takePieces();
        charge.close();
        CompletableFuture<Void> written = new CompletableFuture<>();
        rejections.reject(exchange, rejection, () -> written.complete(null));
        drain = Rejections.linger(
                exchange, environment.scheduler(), () -> written.thenRun(() -> Exchanges.complete(exchange)));
    }

    private static Rejection outOfMemory(MemoryLimitException cause) {
        return Rejection.of(RejectionReason.POST_OUT_OF_MEMORY, cause.getMessage());
    }

    @Override
    public void end() {
        if (drain != null) {
            drain.end();
        } else if (body.size() > ContentReader.TURN_BYTES) {
            // Decode large messages on the executor, because decoding a megabyte of small entries would block the
            // selector thread for tens of milliseconds.
            decoder.execute(this::process);
        } else {
            process();
        }
    }

    private void process() {
        try {
            Message message = parse();
            // Keep no reference to the message, which the node may free before it responds.
            String type = LogText.type(message);
            CompletionStage<Void> delivery = deliver(message);
            // Respond asynchronously, so that no thread waits for Raft.
            delivery.whenComplete((done, failure) -> {
                if (failure == null) {
                    respondAccepted();
                } else {
                    reject(rejection(type, Failures.cause(failure)));
                }
            });
        } catch (RejectedException e) {
            reject(e.rejection());
        } catch (MemoryLimitException e) {
            reject(outOfMemory(e));
        } catch (Throwable e) {
            reject(Rejection.of(RejectionReason.POST_NOT_PROCESSED, "failed to process message: " + Failures.brief(e)));
        }
    }

    private void respondAccepted() {
        charge.close();
        Exchanges.respond(exchange, HttpServletResponse.SC_NO_CONTENT);
    }

    @Override
    public void failed(Throwable cause) {
        if (drain != null) {
            drain.failed(cause);
            return;
        }
        body.takePieces();
        reject(Rejection.of(RejectionReason.POST_UNREADABLE, "failed to read body: " + Failures.brief(cause)));
    }

    private void reject(Rejection rejection) {
        charge.close();
        rejections.reject(exchange, rejection);
    }

    private Message parse() throws RejectedException {
        try {
            ByteString encoded = body.take();
            if (new UploadHeaders(((HttpServletRequest) exchange.getRequest())::getHeader)
                    .isDamaged(encoded.asReadOnlyByteBufferList())) {
                post.sender().ifPresent(peer -> peer.stats().checksumMismatch(Lane.PIPELINE));
                throw new RejectedException(
                        RejectionReason.CHECKSUM_MISMATCH,
                        "request body (" + encoded.size() + " bytes) does not match its digest");
            }
            // Copy the body into a single array, so that the parsed message can refer to it without further copies.
            charge.reserve(2L * encoded.size());
            encoded = UnsafeByteOperations.unsafeWrap(encoded.toByteArray());
            return Messages.parse(encoded, environment.config().maxMessageBytes(), charge);
        } catch (FrameTooLargeException e) {
            throw new RejectedException(RejectionReason.POST_TOO_LARGE, e.getMessage(), e);
        } catch (InvalidProtocolBufferException e) {
            throw new RejectedException(
                    RejectionReason.POST_NO_MESSAGE,
                    "failed to parse message of " + body.size() + " bytes: " + e.getMessage(),
                    e);
        }
    }

    private CompletionStage<Void> deliver(Message message) throws RejectedException {
        Peer peer = admission.admitMessage(post, message, (HttpServletRequest) exchange.getRequest());
        Envelope envelope = new Envelope(peer.id(), Envelope.NO_GROUP, message);
        Runnable finished = peer.posts().reserve(envelope);
        try {
            return deliver(peer, message).whenComplete((done, failure) -> finished.run());
        } catch (Throwable e) {
            finished.run();
            throw e;
        }
    }

    private CompletionStage<Void> deliver(Peer peer, Message message) throws RejectedException {
        RaftNode node = post.attachment().node();
        if (message.getType() == MessageType.MsgSnap && node != null && node.acceptsInline()) {
            charge.close();
        }
        try {
            return peer.posts().deliver(post.attachment(), message);
        } catch (Exception e) {
            throw new RejectedException(rejection(LogText.type(message), e), e);
        }
    }

    /** Returns the rejection for a message that the node did not accept. */
    private static Rejection rejection(String type, Throwable cause) {
        if (cause instanceof RejectedException rejected && rejected.rejection().isRelayed()) {
            return rejected.rejection();
        }
        if (FailureReason.NODE_DETACHED.matches(cause)) {
            return Rejection.of(RejectionReason.NODE_DETACHED, String.valueOf(cause.getMessage()));
        }
        if (cause instanceof MemoryLimitException exceeded) {
            return outOfMemory(exceeded);
        }
        return cause instanceof RejectedExecutionException
                ? Rejection.of(RejectionReason.POST_CLOSING, "Raft is closing: " + cause.getMessage())
                : Rejection.of(
                        RejectionReason.POST_NOT_PROCESSED,
                        "Raft failed to process " + type + ": " + Failures.brief(cause));
    }
}
