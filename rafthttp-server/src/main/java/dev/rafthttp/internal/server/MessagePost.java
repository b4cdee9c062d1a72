package dev.rafthttp.internal.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.relay.PostForwarder;
import dev.rafthttp.internal.server.connector.ConnectionLimiter;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.raftpb.Message;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.jspecify.annotations.Nullable;

/** Handles one {@code POST /raft} request: buffers, validates and delivers the message, then responds. */
final class MessagePost implements ContentReader.Sink {

    private final PeerEnvironment environment;
    private final ClusterGuard guard;
    private final Optional<Peer> sender;
    private final AsyncContext exchange;
    private final ConnectionMetaData connection;
    private final Quota.Charge charge;
    private final BodyBuffer body;

    /** Discards the rest of the body after an early rejection; null until then. */
    private @Nullable LingeringClose rest;

    /**
     * @param sender the sender, if the request headers identify it
     * @param charge closed when the exchange ends
     * @param announcedBytes the Content-Length, or -1 if the body is chunked
     */
    MessagePost(
            PeerEnvironment environment,
            ClusterGuard guard,
            Optional<Peer> sender,
            AsyncContext exchange,
            ConnectionMetaData connection,
            Quota.Charge charge,
            long announcedBytes) {
        this.environment = environment;
        this.guard = guard;
        this.sender = sender;
        this.exchange = exchange;
        this.connection = connection;
        this.charge = charge;
        this.body = new BodyBuffer(environment, environment.config().maxMessageBytes(), announcedBytes, charge);
    }

    @Override
    public boolean bytes(ByteBuffer arrived) throws IOException {
        if (rest != null) {
            return rest.bytes(arrived);
        }
        try {
            body.add(arrived);
        } catch (RefusedException e) {
            refuseEarly(e);
        } catch (MemoryLimitException e) {
            // The sender has too many posts in flight. Throttle it, or reading its retries would saturate the CPU.
            boolean isTooFast = ConnectionLimiter.unusable(connection);
            refuseEarly(outOfMemory(e));
            if (isTooFast) {
                throw new IOException("the rest of a refused body is not read: its sender sends too much", e);
            }
        }
        return true;
    }

    private void refuseEarly(RefusedException refused) {
        body.takePieces();
        charge.close();
        CompletableFuture<Void> written = new CompletableFuture<>();
        guard.refuse(exchange, refused, () -> written.complete(null));
        rest = RefusedBody.linger(
                exchange, environment.scheduler(), () -> written.thenRun(() -> Exchanges.complete(exchange)));
    }

    private static RefusedException outOfMemory(MemoryLimitException cause) {
        return new RefusedException(Refusal.POST_OUT_OF_MEMORY, cause.getMessage(), cause);
    }

    @Override
    public void end() {
        if (rest != null) {
            rest.end();
        } else if (body.size() > ContentReader.TURN_BYTES) {
            // Leave the selector thread: decoding a megabyte of small entries takes tens of milliseconds.
            environment.executor().execute(this::take);
        } else {
            take();
        }
    }

    private void take() {
        try {
            Message message = parse();
            CompletionStage<Void> taken = deliver(message);
            // Respond asynchronously, so that no thread waits for Raft.
            taken.whenComplete((done, failure) -> {
                if (failure == null) {
                    taken();
                } else if (environment.coupler().forwarder().isPresent()) {
                    charge.close();
                    RefusedException.ofForwardedPost(failure)
                            .ifPresentOrElse(this::refuse, () -> Exchanges.abort(exchange));
                } else {
                    refuse(refusal(message, Failures.cause(failure)));
                }
            });
        } catch (RefusedException e) {
            refuse(e);
        } catch (RuntimeException | Error e) {
            refuse(new RefusedException(Refusal.POST_NOT_PROCESSED, "an error: " + Failures.brief(e), e));
        }
    }

    private void taken() {
        charge.close();
        ((HttpServletResponse) exchange.getResponse()).setStatus(HttpServletResponse.SC_NO_CONTENT);
        Exchanges.complete(exchange);
    }

    @Override
    public void failed(Throwable cause) {
        if (rest != null) {
            rest.failed(cause);
            return;
        }
        body.takePieces();
        charge.close();
        refuse(new RefusedException(Refusal.POST_UNREADABLE, "its body is broken: " + Failures.brief(cause), cause));
    }

    private void refuse(RefusedException refused) {
        charge.close();
        guard.refuse(exchange, refused);
    }

    private Message parse() throws RefusedException {
        try {
            ByteString encoded = body.take();
            if (new UploadHeaders(((HttpServletRequest) exchange.getRequest())::getHeader)
                    .isDamaged(encoded.asReadOnlyByteBufferList())) {
                sender.ifPresent(peer -> peer.stats().checksumMismatch(Lane.PIPELINE));
                throw new RefusedException(
                        Refusal.CHECKSUM_MISMATCH, "its " + encoded.size() + " bytes were altered on their way");
            }
            // Copy the body into one array, which the parsed message aliases.
            charge.reserve(2L * encoded.size());
            encoded = UnsafeByteOperations.unsafeWrap(encoded.toByteArray());
            charge.reserve(
                    Messages.heapBytesToParse(encoded, environment.config().maxMessageBytes()));
            return Messages.parse(encoded);
        } catch (MemoryLimitException e) {
            throw outOfMemory(e);
        } catch (FrameTooLargeException e) {
            unusable();
            throw new RefusedException(Refusal.POST_TOO_LARGE, e.getMessage(), e);
        } catch (InvalidProtocolBufferException e) {
            unusable();
            throw new RefusedException(
                    Refusal.POST_NO_MESSAGE, body.size() + " bytes that are no message: " + e.getMessage(), e);
        }
    }

    private void unusable() {
        ConnectionLimiter.unusable(connection);
    }

    private CompletionStage<Void> deliver(Message message) throws RefusedException {
        Peer peer = guard.checkMessage(message, sender, (HttpServletRequest) exchange.getRequest());
        Optional<PostForwarder> forwarder = environment.coupler().forwarder();
        if (forwarder.isPresent()) {
            peer.inbox().acceptPost(message);
            try {
                return forwarder.get().forward(new Envelope(peer.id(), Envelope.NO_GROUP, message));
            } catch (IllegalArgumentException e) {
                unusable();
                throw new RefusedException(Refusal.POST_NO_MESSAGE, String.valueOf(e.getMessage()), e);
            }
        }
        try {
            return peer.inbox().takePost(message);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw refusal(message, e);
        } catch (Exception e) {
            throw refusal(message, e);
        }
    }

    private static RefusedException refusal(Message message, Throwable cause) {
        return cause instanceof RejectedExecutionException
                ? new RefusedException(Refusal.POST_CLOSING, "Raft is closing: " + cause.getMessage(), cause)
                : new RefusedException(
                        Refusal.POST_NOT_PROCESSED,
                        "Raft failed to take its " + message.getType() + ": " + Failures.brief(cause),
                        cause);
    }
}
