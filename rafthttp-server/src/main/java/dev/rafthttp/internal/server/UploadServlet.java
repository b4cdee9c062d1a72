package dev.rafthttp.internal.server;

import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.LocalNode.Recipient;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Part;
import dev.rafthttp.internal.snapshot.UploadResponse;
import dev.rafthttp.internal.snapshot.UploadResponse.Accepted;
import dev.rafthttp.internal.snapshot.UploadResponse.Rejected;
import dev.rafthttp.internal.snapshot.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.Uploads;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves {@code /raft/snapshot/uploads} by translating HTTP requests into calls to {@link Uploads}. Non-blocking. */
final class UploadServlet extends HttpServlet {
    private static final long serialVersionUID = 1;
    private static final Logger LOG = LoggerFactory.getLogger(UploadServlet.class);

    /** WIRE: senders compare the bodies of these rejections with fixed strings, so the cause must not be appended. */
    private static final Set<RejectionReason> WITHOUT_CAUSE = EnumSet.of(
            RejectionReason.POST_FROM_REMOVED_MEMBER,
            RejectionReason.INCOMPATIBLE_VERSION,
            RejectionReason.CLUSTER_ID_MISMATCH,
            RejectionReason.TO_FIELD_MISMATCH);

    private final transient PeerEnvironment environment;
    private final transient ClusterGuard guard;
    private final transient Optional<Uploads> configured;

    UploadServlet(PeerEnvironment environment, ClusterGuard guard, Optional<Uploads> uploads) {
        this.environment = environment;
        this.guard = guard;
        this.configured = uploads;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) {
        response.setHeader(Protocol.CLUSTER_ID, environment.config().clusterId().toString());
        try {
            Recipient recipient = guard.bind(request, response);
            Uploads uploads = configured.orElseThrow(
                    () -> new RejectedException(RejectionReason.NOT_FOUND, "no snapshot receiver is configured"));
            String id = Objects.requireNonNullElse(request.getPathInfo(), "/").substring(1);
            checkMethod(request.getMethod(), id.isEmpty() ? List.of("POST") : List.of("PATCH", "DELETE"), response);
            guard.checkCluster(request);
            Peer sender = guard.uploadSender(request);
            guard.checkConnectionLimit(sender, request);
            if (id.isEmpty()) {
                ClusterGuard.checkReceiving(recipient);
            }
            if (!isCompressed(request)) {
                ClusterGuard.checkNotEncoded(request);
            }
            if (!id.isEmpty() && !uploads.knows(sender, id)) {
                throw rejectionOf(Uploads.unknown());
            }
            handle(uploads, sender, id, request);
        } catch (RejectedException e) {
            new RejectedBody(environment, guard).rejectPost(request, e);
        }
    }

    private boolean isCompressed(HttpServletRequest request) {
        List<String> encodings = Collections.list(request.getHeaders(UploadHeaders.CONTENT_ENCODING));
        return encodings.size() == 1
                && environment
                        .config()
                        .compression()
                        .filter(own -> own.name().equalsIgnoreCase(encodings.get(0)))
                        .isPresent();
    }

    private static void checkMethod(String method, List<String> allowed, HttpServletResponse response)
            throws RejectedException {
        if (!allowed.contains(method)) {
            response.setHeader("Allow", String.join(", ", allowed));
            throw new RejectedException(
                    RejectionReason.METHOD_NOT_ALLOWED, "allowed methods: " + String.join(", ", allowed));
        }
    }

    private void handle(Uploads uploads, Peer sender, String id, HttpServletRequest request) throws RejectedException {
        UploadHeaders headers = new UploadHeaders(request::getHeader);
        boolean isCompressed = isCompressed(request);
        Function<List<ByteBuffer>, UploadRequest> withBody;
        int limit = 0;
        try {
            if (request.getMethod().equals("PATCH") && !headers.isComplete()) {
                long offset = headers.offset();
                int checksum = headers.checksum();
                withBody = body -> new Part(id, offset, checksum, body, isCompressed);
                limit = uploads.maxPartBytes();
            } else {
                UploadRequest bodiless = switch (request.getMethod()) {
                    case "POST" -> headers.offer();
                    case "PATCH" -> new Complete(id, headers.offset(), headers.digest(UploadHeaders.REPR_DIGEST));
                    default -> new Cancel(id);
                };
                withBody = none -> bodiless;
            }
        } catch (IllegalArgumentException e) {
            throw rejectionOf(new Rejected(RejectionReason.INVALID_UPLOAD, String.valueOf(e.getMessage())));
        }
        BodyBuffer.checkLength(request.getContentLengthLong(), limit);
        // A proxy may forward the body chunked, without a Content-Length.
        int capacity = request.getContentLengthLong() < 0 ? limit : request.getContentLength();
        Quota.Charge charge = guard.uploadCharge(sender);
        try {
            charge.expect(capacity);
        } catch (MemoryLimitException e) {
            throw outOfMemory(e);
        }
        AsyncContext exchange = Exchanges.open(request);
        BodyBuffer body = new BodyBuffer(environment, limit, request.getContentLengthLong(), charge);
        Consumer<Throwable> onFailure = cause -> {
            charge.close();
            guard.rejectOrAbort(exchange, cause instanceof MemoryLimitException ? outOfMemory(cause) : cause);
        };
        Runnable onComplete = () -> {
            UploadRequest complete = withBody.apply(body.takePieces());
            try {
                if (complete instanceof Part part && part.offset() > 0) {
                    // Reserve memory for the input buffer. Even a small part retains that buffer while waiting for an
                    // earlier part.
                    charge.reserve(Quota.FREE_BYTES);
                }
            } catch (MemoryLimitException e) {
                onFailure.accept(e);
                return;
            }
            uploads.handle(sender, complete, result -> {
                charge.close();
                respond(exchange, result);
            });
        };
        body.read(request, environment.executor(), onComplete, onFailure);
    }

    private static RejectedException outOfMemory(Throwable cause) {
        return new RejectedException(RejectionReason.POST_OUT_OF_MEMORY, String.valueOf(cause.getMessage()), cause);
    }

    private static RejectedException rejectionOf(Rejected rejected) {
        return WITHOUT_CAUSE.contains(rejected.rejection())
                ? new RejectedException(rejected.rejection(), rejected.reason())
                : new RejectedException(rejected.rejection(), rejected.reason(), rejected.reason());
    }

    private void respond(AsyncContext exchange, UploadResponse result) {
        try {
            if (result instanceof Rejected rejected) {
                guard.reject(exchange, rejectionOf(rejected));
                return;
            }
            HttpServletResponse response = (HttpServletResponse) exchange.getResponse();
            if (result instanceof Accepted accepted) {
                response.setStatus(HttpServletResponse.SC_CREATED);
                response.setHeader("Location", UploadHeaders.location(accepted.id()));
                response.setHeader(UploadHeaders.OFFSET, Long.toString(accepted.offset()));
                response.setHeader(UploadHeaders.STORED_DIGEST, UploadHeaders.sha256(accepted.sha256()));
                response.setHeader(UploadHeaders.LIMIT, UploadHeaders.limit(accepted.maxPartBytes()));
                if (!accepted.encodings().isEmpty()) {
                    response.setHeader(UploadHeaders.ACCEPT_ENCODING, String.join(", ", accepted.encodings()));
                }
            } else {
                response.setStatus(
                        result == Status.DONE ? HttpServletResponse.SC_NO_CONTENT : HttpServletResponse.SC_ACCEPTED);
            }
            Exchanges.complete(exchange);
        } catch (RuntimeException e) {
            // The request was aborted before the result was available. The upload itself continues.
            LOG.debug("request already completed after a connection failure", e);
        }
    }
}
