package dev.rafthttp.internal.server;

import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.RequestHistory;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Ensures that a request with a sequence number reaches the wrapped servlet at most once. A duplicate request receives
 * the original response, even if that response was a rejection. This check runs after authentication but before all
 * other validation. Thread-safe.
 */
final class ReplayGuard extends HttpServlet {
    private static final Pattern SEQUENCE = Pattern.compile("\\d{1,18}");
    private static final Pattern INSTANCE = Pattern.compile("[A-Za-z0-9-]{1,64}");

    /**
     * The process-wide limit on duplicate requests that are waiting for the original request's response. Each waiting
     * request holds a 64 KiB input buffer, even after its client has disconnected.
     */
    static final int MAX_WAITING = 32;

    private static final Semaphore WAITING = new Semaphore(MAX_WAITING);

    private final transient HttpServlet servlet;
    private final transient ClusterGuard guard;
    private final transient RejectedBody bodies;
    private final transient RequestHistory<Optional<RecordedResponse>> history;
    private final transient Supplier<String> incarnation;

    /**
     * @param history shared by all servlets of a member
     * @param incarnation supplies the current {@link Protocol#INCARNATION}
     */
    ReplayGuard(
            HttpServlet servlet,
            PeerEnvironment environment,
            ClusterGuard guard,
            RequestHistory<Optional<RecordedResponse>> history,
            Supplier<String> incarnation) {
        this.servlet = servlet;
        this.guard = guard;
        this.bodies = new RejectedBody(environment, guard);
        this.history = history;
        this.incarnation = incarnation;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response)
            throws ServletException, IOException {
        Optional<RequestHistory.RequestId> id = idOf(request);
        if (id.isEmpty()) {
            servlet.service(request, response);
            return;
        }
        String current = incarnation.get();
        response.setHeader(Protocol.INCARNATION, current);
        String expected = request.getHeader(Protocol.INCARNATION);
        if (expected != null && !expected.equals(current)) {
            // The previous incarnation may have accepted a copy of this request, so it must not be delivered again.
            reject(request, response, "request was sent to a previous incarnation of this member");
            return;
        }
        CompletableFuture<Optional<RecordedResponse>> recorded = new CompletableFuture<>();
        Optional<CompletionStage<Optional<RecordedResponse>>> original = history.putIfAbsent(id.get(), recorded);
        if (original.isPresent()) {
            replay(original.get(), request, response);
            return;
        }
        if (isLongLived(request)) {
            recorded.complete(Optional.empty());
        } else {
            RecordedResponse.startRecording(request, recorded);
        }
        servlet.service(request, response);
    }

    private void replay(
            CompletionStage<Optional<RecordedResponse>> original,
            HttpServletRequest request,
            HttpServletResponse response) {
        Exchanges.open(request);
        if (!WAITING.tryAcquire()) {
            reject(request, response, "too many pending duplicate requests");
            return;
        }
        original.whenComplete((result, failure) -> WAITING.release())
                .thenAccept(result -> result.ifPresentOrElse(
                        originalResponse -> bodies.discard(request, originalResponse::replay),
                        () -> reject(request, response, "duplicate request")));
    }

    /** Returns the request's ID, or empty if the request has no sequence number or fails authentication. */
    private Optional<RequestHistory.RequestId> idOf(HttpServletRequest request) {
        String sequence = request.getHeader(Protocol.SEQUENCE);
        String instance = request.getHeader(Protocol.INSTANCE);
        if (sequence == null
                || instance == null
                || !SEQUENCE.matcher(sequence).matches()
                || !INSTANCE.matcher(instance).matches()) {
            return Optional.empty();
        }
        return guard.authenticate(request)
                .map(member -> new RequestHistory.RequestId(member, instance, Long.parseLong(sequence)));
    }

    private static boolean isLongLived(HttpServletRequest request) {
        String path = request.getRequestURI();
        return path.startsWith(Protocol.STREAM_PATH) && !path.startsWith(Protocol.BATCH_PATH);
    }

    private void reject(HttpServletRequest request, HttpServletResponse response, String reason) {
        guard.addClusterId(response);
        bodies.rejectStream(request, new RejectedException(RejectionReason.OUTCOME_UNKNOWN, reason, reason));
    }
}
