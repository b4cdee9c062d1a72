package dev.rafthttp.internal.server;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.RejectionResponse;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogText;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Optional;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/** Signals that a request is rejected. The message is logged locally, and the {@link #body} is sent to the client. */
final class RejectedException extends Exception {
    private final RejectionReason rejection;
    private final String body;

    /** The next hop's rejection, which a relay forwards unchanged. */
    private final @Nullable RejectionResponse forwarded;

    RejectedException(RejectionReason rejection, String detail) {
        super(LogText.oneLine(detail));
        this.rejection = rejection;
        this.body = rejection.text();
        this.forwarded = null;
    }

    RejectedException(RejectionReason rejection, String detail, Throwable cause) {
        super(LogText.oneLine(detail), cause);
        this.rejection = rejection;
        this.body = rejection.text();
        this.forwarded = null;
    }

    /** @param reason appended to the response body in parentheses */
    RejectedException(RejectionReason rejection, String detail, String reason) {
        super(LogText.oneLine(detail));
        this.rejection = rejection;
        this.body = bodyOf(rejection, reason);
        this.forwarded = null;
    }

    /** @param reason appended to the response body in parentheses */
    RejectedException(RejectionReason rejection, String detail, String reason, Throwable cause) {
        super(LogText.oneLine(detail), cause);
        this.rejection = rejection;
        this.body = bodyOf(rejection, reason);
        this.forwarded = null;
    }

    /**
     * @param rejection the classification of the response
     * @param response the response to forward
     */
    private RejectedException(RejectionReason rejection, RejectionResponse response, RaftTransportException cause) {
        super(LogText.oneLine(cause.getMessage()), cause);
        this.rejection = rejection;
        this.body = LogText.oneLine(response.body().strip());
        this.forwarded = response;
    }

    /**
     * Returns the rejection for a request that failed at a relay's next hop. The next hop's response is forwarded
     * unless it would mislead the sender.
     */
    static RejectedException ofNextHop(RejectionReason.RequestKind asked, RaftTransportException cause) {
        RejectionReason rejection = RejectionReason.of(asked, cause).orElse(RejectionReason.PEER_UNREACHABLE);
        if (!(cause.getCause() instanceof RejectionResponse response)) {
            return new RejectedException(rejection, cause.getMessage(), cause);
        }
        // WIRE: etcd interprets any 403 or 410 to mean that it has been removed from the cluster, and any 2xx to mean
        // that the peer accepted the request.
        boolean wouldMislead = HttpStatus.isSuccess(response.status())
                || (RejectionReason.mayMeanRemoval(response.status()) && !(cause instanceof RemovedMemberException));
        if (!wouldMislead) {
            return new RejectedException(rejection, response, cause);
        }
        String text = response.body().strip();
        String reason = "it responded with " + response.status() + (text.isEmpty() ? "" : " " + LogText.quoted(text));
        return new RejectedException(RejectionReason.NOT_A_MEMBER, cause.getMessage(), reason, cause);
    }

    /** Returns the rejection for a post that a relay failed to forward, or empty if the next hop did not respond. */
    static Optional<RejectedException> ofForwardedPost(Throwable failure) {
        return Failures.cause(failure) instanceof RaftTransportException cause
                        && cause.getCause() instanceof RejectionResponse
                ? Optional.of(ofNextHop(RejectionReason.RequestKind.POST, cause))
                : Optional.empty();
    }

    private static String bodyOf(RejectionReason rejection, String reason) {
        return rejection.text() + " (" + LogText.oneLine(reason) + ")";
    }

    RejectionReason rejection() {
        return rejection;
    }

    /** Returns whether a relay's next hop rejected the request or was unreachable. */
    boolean isFromNextHop() {
        return forwarded != null
                || rejection == RejectionReason.PEER_UNREACHABLE
                || rejection == RejectionReason.NOT_A_MEMBER;
    }

    int status() {
        return forwarded == null ? rejection.status() : forwarded.status();
    }

    /** Returns the response body as a single line. */
    String body() {
        return body;
    }

    /**
     * Writes the forwarded response, or one line of plain text like Go's {@code http.Error}.
     *
     * @param then run when the write succeeds or fails
     */
    void respond(AsyncContext exchange, Runnable then) {
        HttpServletResponse response = (HttpServletResponse) exchange.getResponse();
        response.setStatus(status());
        if (forwarded == null) {
            response.setContentType("text/plain;charset=utf-8");
            response.setHeader("X-Content-Type-Options", "nosniff");
            Exchanges.respond(exchange, body + "\n", then);
        } else {
            // Remove this header, which applies only to streams, so that the forwarded rejection matches the next hop's
            // response.
            response.setHeader(Protocol.ACCEL_BUFFERING, null);
            if (forwarded.header(Protocol.CLUSTER_ID) == null && !response.containsHeader(Protocol.SERVER_VERSION)) {
                // Omit the cluster ID, so that the sender does not mistake a proxy's response for the member's.
                response.setHeader(Protocol.CLUSTER_ID, null);
            }
            forwarded.headers().forEach((name, values) -> {
                if (!name.equalsIgnoreCase(Protocol.SERVER_VERSION)) {
                    response.setHeader(name, values.get(0));
                    values.stream().skip(1).forEach(value -> response.addHeader(name, value));
                } else if (ServerVersion.isWellFormed(values.get(0))) {
                    // WIRE: etcd parses the version before checking the status, and crashes on a malformed one.
                    response.setHeader(name, ServerVersion.withoutPrefix(values.get(0)));
                }
            });
            Exchanges.respond(exchange, forwarded.body(), then);
        }
    }
}
