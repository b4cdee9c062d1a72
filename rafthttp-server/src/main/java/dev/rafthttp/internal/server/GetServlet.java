package dev.rafthttp.internal.server;

import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

/**
 * Responds to {@code GET} with a small body. All other methods receive a 405 response, including {@code TRACE}, which
 * {@code HttpServlet} would otherwise echo. Anonymous requests are allowed, but a sender that claims a peer's ID must
 * present that peer's certificate.
 */
final class GetServlet extends HttpServlet {
    private final transient Admission admission;
    private final transient Rejections rejections;
    private final transient Responder responder;

    /** Builds the response. Must be thread-safe. */
    @FunctionalInterface
    interface Responder {
        /** Sets the headers and returns the body. */
        String respond(HttpServletResponse response);
    }

    GetServlet(Admission admission, Rejections rejections, Responder responder) {
        this.admission = admission;
        this.rejections = rejections;
        this.responder = responder;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) {
        if (!request.getMethod().equals("GET")) {
            response.setHeader("Allow", "GET");
            AsyncContext exchange = Exchanges.open(request);
            Exchanges.respond(
                    exchange,
                    Rejection.of(RejectionReason.METHOD_NOT_ALLOWED, "allowed method: GET"),
                    () -> Exchanges.complete(exchange));
            return;
        }
        try {
            admission.admitQuery(request);
        } catch (RejectedException e) {
            rejections.reject(Exchanges.open(request), e.rejection());
            return;
        }
        // Build the body before entering asynchronous mode, so that an Error can still produce a 503.
        String body = responder.respond(response);
        AsyncContext exchange = Exchanges.open(request);
        Exchanges.respond(exchange, body, () -> Exchanges.complete(exchange));
    }
}
