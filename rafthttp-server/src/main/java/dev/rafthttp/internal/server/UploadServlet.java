package dev.rafthttp.internal.server;

import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Accepted;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.internal.snapshot.receive.Uploads;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves {@code /raft/snapshot/uploads} by translating HTTP requests into calls to {@link Uploads}. Non-blocking. */
final class UploadServlet extends HttpServlet {
    private static final long serialVersionUID = 1;
    private static final Logger LOG = LoggerFactory.getLogger(UploadServlet.class);

    private final transient PeerEnvironment environment;
    private final transient Admission admission;
    private final transient Rejections rejections;
    private final transient Optional<Uploads> configured;

    UploadServlet(PeerEnvironment environment, Admission admission, Rejections rejections, Optional<Uploads> uploads) {
        this.environment = environment;
        this.admission = admission;
        this.rejections = rejections;
        this.configured = uploads;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) {
        response.setHeader(Protocol.CLUSTER_ID, environment.config().clusterId().toString());
        try {
            AdmittedUpload upload = admission.admitUpload(request, response, configured.isPresent());
            handle(configured.orElseThrow(), upload, request);
        } catch (RejectedException e) {
            rejections.rejectPost(request, e.rejection());
        }
    }

    private void handle(Uploads uploads, AdmittedUpload upload, HttpServletRequest request) throws RejectedException {
        Peer sender = upload.sender();
        String id = upload.id();
        if (!id.isEmpty() && !uploads.knows(sender, id)) {
            throw new RejectedException(Uploads.unknown());
        }
        UploadHeaders headers = new UploadHeaders(request::getHeader);
        UploadRequest parsed;
        try {
            if (request.getMethod().equals("PATCH") && !headers.isComplete()) {
                readPart(uploads, upload, headers.offset(), request);
                return;
            }
            parsed = switch (request.getMethod()) {
                case "POST" -> headers.offer();
                case "PATCH" -> new Complete(id, headers.offset(), headers.digest());
                default -> new Cancel(id);
            };
        } catch (IllegalArgumentException e) {
            throw RejectedException.explained(RejectionReason.INVALID_UPLOAD, String.valueOf(e.getMessage()));
        }
        BodyBuffer.checkLength(request.getContentLengthLong(), 0);
        AsyncContext exchange = Exchanges.open(request);
        // Wait for the end of the empty body, which a proxy may forward chunked. It reserves no memory.
        new BodyBuffer(environment, 0, 0, upload.quota().open())
                .read(
                        request,
                        environment.executor(),
                        () -> uploads.handle(sender, parsed, result -> respond(exchange, result)),
                        cause -> rejections.rejectOrAbort(exchange, cause));
    }

    private void respond(AsyncContext exchange, UploadResponse result) {
        try {
            if (result instanceof Rejection rejected) {
                rejections.reject(exchange, rejected);
                return;
            }
            HttpServletResponse response = (HttpServletResponse) exchange.getResponse();
            if (result instanceof Accepted accepted) {
                response.setHeader("Location", UploadHeaders.location(accepted.id()));
                response.setHeader(UploadHeaders.OFFSET, Long.toString(accepted.offset()));
                response.setHeader(UploadHeaders.DIGEST, accepted.digest());
                if (!accepted.encodings().isEmpty()) {
                    response.setHeader(UploadHeaders.ACCEPT_ENCODING, String.join(", ", accepted.encodings()));
                }
                Exchanges.respond(exchange, HttpServletResponse.SC_CREATED);
            } else if (result == Status.DONE) {
                Exchanges.respond(exchange, HttpServletResponse.SC_NO_CONTENT);
            } else {
                if (result == Status.WAITING) {
                    response.setHeader(UploadHeaders.COMPLETE, UploadHeaders.TRUE);
                }
                Exchanges.respond(exchange, HttpServletResponse.SC_ACCEPTED);
            }
        } catch (RuntimeException e) {
            // The request was aborted before the result was available. The upload itself continues.
            LOG.debug("request already completed after a connection failure", e);
        }
    }

    private void readPart(Uploads uploads, AdmittedUpload upload, long offset, HttpServletRequest request) {
        AsyncContext exchange = Exchanges.open(request);
        PartReader.Part part = new PartReader.Part() {
            @Override
            public void store(long position, ByteBuffer piece, boolean isLast, Consumer<UploadResponse> then) {
                uploads.handle(upload.sender(), new PartData(upload.id(), offset, position, piece, isLast), then);
            }

            @Override
            public void respond(UploadResponse response) {
                UploadServlet.this.respond(exchange, response);
            }

            @Override
            public void reject(Rejection rejected) {
                rejections.rejectPost((HttpServletRequest) exchange.getRequest(), rejected);
            }

            @Override
            public void abort() {
                Exchanges.abort(exchange);
            }
        };
        new PartReader(
                        Exchanges.body(request),
                        environment.executor(),
                        upload.quota().open(),
                        part)
                .start();
    }
}
