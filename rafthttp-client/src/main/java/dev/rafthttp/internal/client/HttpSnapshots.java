package dev.rafthttp.internal.client;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Cancel;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.UploadRequest.ToUpload;
import dev.rafthttp.internal.snapshot.send.BodyWriter;
import dev.rafthttp.internal.snapshot.send.SnapshotClient;
import dev.rafthttp.internal.snapshot.send.SnapshotClient.Part;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;

/** Sends the HTTP requests that transfer snapshots to one peer. Thread-safe. */
final class HttpSnapshots implements SnapshotClient {
    private static final Set<Integer> UNSUPPORTED =
            Set.of(HttpStatus.NOT_FOUND_404, HttpStatus.METHOD_NOT_ALLOWED_405, HttpStatus.NOT_IMPLEMENTED_501);

    private final HttpPoster poster;
    private final HttpClient http;
    private final RequestHeaders headers;
    private final Peer peer;
    private final MemberId peerId;

    HttpSnapshots(HttpPoster poster, HttpClient http, RequestHeaders headers, Peer peer) {
        this.poster = poster;
        this.http = http;
        this.headers = headers;
        this.peer = peer;
        this.peerId = peer.id();
    }

    @Override
    public boolean isRunning() {
        return http.isRunning();
    }

    @Override
    public void post(URI url, BodyWriter body, Poster.Outcome outcome) {
        poster.postSnapshot(url, body, outcome);
    }

    @Override
    public Cancellable request(URI url, UploadRequest uploadRequest, Outcome outcome) {
        ResponseText text = new ResponseText();
        Request request = headers.prepare(http.newRequest(url), peer)
                .headers(headers::addSequence)
                .path(
                        uploadRequest instanceof ToUpload upload
                                ? UploadHeaders.location(upload.id())
                                : Protocol.UPLOADS_PATH)
                .method(
                        uploadRequest instanceof Offer
                                ? HttpMethod.POST
                                : uploadRequest instanceof Cancel ? HttpMethod.DELETE : HttpMethod.PATCH)
                .headers(fields -> addHeaders(uploadRequest, fields.put(Protocol.RAFT_TO, peerId.toString())))
                // Disable the idle timeout, because the upload enforces its own timeouts.
                .idleTimeout(0, TimeUnit.MILLISECONDS)
                .onResponseHeaders(response -> {
                    if (!isSuccess(uploadRequest, response)) {
                        AnyHostClient.closeAfter(response);
                    }
                })
                .onResponseContent((response, content) -> text.add(response.getRequest(), content));
        if (uploadRequest instanceof Part part) {
            RequestBodies.Streamed body = new RequestBodies.Streamed(
                    UploadHeaders.PARTIAL_UPLOAD, part.body().length());
            request.body(body);
            part.body().writeTo(body);
        } else if (!(uploadRequest instanceof Cancel)) {
            request.body(RequestBodies.of(UploadHeaders.PARTIAL_UPLOAD, List.of()));
        }
        AbortableRequest abortable = new AbortableRequest(request);
        request.onResponseSuccess(response -> {
            if (uploadRequest instanceof Part && !isSuccess(uploadRequest, response)) {
                // Jetty would send the rest of the body before it completes the exchange.
                abortable.abort(new PeerException(FailureReason.REJECTED, "upload part rejected"));
            }
        });
        abortable.send(result -> onComplete(url, uploadRequest, result, text, outcome));
        return () -> abortable.abort(PeerException.canceled("upload request canceled"));
    }

    private static void addHeaders(UploadRequest uploadRequest, HttpFields.Mutable fields) {
        if (uploadRequest instanceof Offer offer) {
            fields.put(UploadHeaders.COMPLETE, UploadHeaders.FALSE)
                    .put(UploadHeaders.SNAPSHOT, UploadHeaders.snapshot(offer))
                    .put(UploadHeaders.SENDER_TERM, Long.toUnsignedString(offer.senderTerm()))
                    .put(UploadHeaders.LENGTH, offer.length());
        } else if (uploadRequest instanceof Part part) {
            fields.put(UploadHeaders.COMPLETE, UploadHeaders.FALSE).put(UploadHeaders.OFFSET, part.offset());
        } else if (uploadRequest instanceof Complete complete) {
            fields.put(UploadHeaders.COMPLETE, UploadHeaders.TRUE)
                    .put(UploadHeaders.OFFSET, complete.length())
                    .put(UploadHeaders.DIGEST, complete.digest());
        }
    }

    private boolean isSuccess(UploadRequest uploadRequest, Response response) {
        int expectedStatus = uploadRequest instanceof Offer ? HttpStatus.CREATED_201 : HttpStatus.NO_CONTENT_204;
        return ResponseErrors.isSuccess(headers.cluster(), response, expectedStatus)
                || (!(uploadRequest instanceof Part)
                        && ResponseErrors.isSuccess(headers.cluster(), response, HttpStatus.ACCEPTED_202));
    }

    private void onComplete(URI url, UploadRequest uploadRequest, Result result, ResponseText text, Outcome outcome) {
        Response response = result.getResponse();
        int status = response.getStatus();
        if (result.isSucceeded() && isSuccess(uploadRequest, response)) {
            succeeded(url, response, outcome);
            return;
        }
        if (status < HttpStatus.OK_200 || isSuccess(uploadRequest, response)) {
            outcome.failed(
                    0,
                    PeerException.unreachable(
                            "peer " + peerId + " cannot be reached at " + url + ": "
                                    + Failures.brief(result.getFailure()),
                            result.getFailure()));
            return;
        }
        RaftTransportException cause = ResponseErrors.ofPost(headers.cluster(), peerId, url, response, text.toString());
        Optional<Rejection> classified = Rejection.behind(cause);
        Optional<RejectionReason> rejection = classified
                .filter(Rejection::namesCluster)
                .map(Rejection::reason)
                .filter(stated -> stated != RejectionReason.NOT_FOUND && stated != RejectionReason.METHOD_NOT_ALLOWED);
        if (status == HttpStatus.PAYLOAD_TOO_LARGE_413) {
            outcome.failed(status, new FrameTooLargeException(url + " rejected the request body as too large (413)"));
        } else if (rejection.isPresent()) {
            outcome.rejected(rejection.get(), cause);
        } else if (UNSUPPORTED.contains(status)) {
            outcome.unsupported(classified.filter(Rejection::isFromMember).isPresent(), cause);
        } else {
            outcome.failed(status, cause);
        }
    }

    private void succeeded(URI url, Response response, Outcome outcome) {
        try {
            outcome.responded(
                    switch (response.getStatus()) {
                        case HttpStatus.CREATED_201 -> new UploadHeaders(response.getHeaders()::get).accepted();
                        case HttpStatus.ACCEPTED_202 ->
                            UploadHeaders.TRUE.equals(response.getHeaders().get(UploadHeaders.COMPLETE))
                                    ? Status.WAITING
                                    : Status.PENDING;
                        default -> Status.DONE;
                    });
        } catch (IllegalArgumentException e) {
            outcome.failed(
                    0,
                    new PeerException(
                            FailureReason.REJECTED,
                            "invalid upload response from peer " + peerId + " at " + url + ": " + e.getMessage(),
                            e));
        }
    }
}
