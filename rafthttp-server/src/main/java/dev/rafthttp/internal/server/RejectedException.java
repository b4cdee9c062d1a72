package dev.rafthttp.internal.server;

import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletResponse;

/** Signals that a request is rejected. The message is logged locally, and the {@link #body} is sent to the client. */
final class RejectedException extends Exception {
    private final RejectionReason rejection;
    private final String body;

    RejectedException(RejectionReason rejection, String detail) {
        super(LogText.oneLine(detail));
        this.rejection = rejection;
        this.body = rejection.text();
    }

    RejectedException(RejectionReason rejection, String detail, Throwable cause) {
        super(LogText.oneLine(detail), cause);
        this.rejection = rejection;
        this.body = rejection.text();
    }

    /** @param reason appended to the response body in parentheses */
    RejectedException(RejectionReason rejection, String detail, String reason) {
        super(LogText.oneLine(detail));
        this.rejection = rejection;
        this.body = bodyOf(rejection, reason);
    }

    /** @param reason appended to the response body in parentheses */
    RejectedException(RejectionReason rejection, String detail, String reason, Throwable cause) {
        super(LogText.oneLine(detail), cause);
        this.rejection = rejection;
        this.body = bodyOf(rejection, reason);
    }

    private static String bodyOf(RejectionReason rejection, String reason) {
        return rejection.text() + " (" + LogText.oneLine(reason) + ")";
    }

    RejectionReason rejection() {
        return rejection;
    }

    int status() {
        return rejection.status();
    }

    /** Returns the response body as a single line. */
    String body() {
        return body;
    }

    /**
     * Writes one line of plain text like Go's {@code http.Error}.
     *
     * @param then run when the write succeeds or fails
     */
    void respond(AsyncContext exchange, Runnable then) {
        HttpServletResponse response = (HttpServletResponse) exchange.getResponse();
        response.setStatus(status());
        response.setContentType("text/plain;charset=utf-8");
        response.setHeader("X-Content-Type-Options", "nosniff");
        Exchanges.respond(exchange, body + "\n", then);
    }
}
