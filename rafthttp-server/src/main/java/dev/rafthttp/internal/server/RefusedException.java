package dev.rafthttp.internal.server;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.relay.RefusalResponse;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogText;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Optional;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/** A request is refused. The message is for this member's log; the sender gets the {@link #body}. */
final class RefusedException extends Exception {
    private final Refusal refusal;
    private final String body;

    /** Another member's refusal, which a relay passes on as it is. */
    private final @Nullable RefusalResponse passedOn;

    RefusedException(Refusal refusal, String detail) {
        super(LogText.oneLine(detail));
        this.refusal = refusal;
        this.body = refusal.words();
        this.passedOn = null;
    }

    RefusedException(Refusal refusal, String detail, Throwable cause) {
        super(LogText.oneLine(detail), cause);
        this.refusal = refusal;
        this.body = refusal.words();
        this.passedOn = null;
    }

    /** @param why is sent too, in parentheses, on one line */
    RefusedException(Refusal refusal, String detail, String why) {
        super(LogText.oneLine(detail));
        this.refusal = refusal;
        this.body = bodyOf(refusal, why);
        this.passedOn = null;
    }

    /** @param why is sent too, in parentheses, on one line */
    RefusedException(Refusal refusal, String detail, String why, Throwable cause) {
        super(LogText.oneLine(detail), cause);
        this.refusal = refusal;
        this.body = bodyOf(refusal, why);
        this.passedOn = null;
    }

    /**
     * @param refusal what the response means
     * @param reply is passed on
     */
    private RefusedException(Refusal refusal, RefusalResponse reply, RaftTransportException cause) {
        super(LogText.oneLine(cause.getMessage()), cause);
        this.refusal = refusal;
        this.body = LogText.oneLine(reply.body().strip());
        this.passedOn = reply;
    }

    /** What a relay responds when its next hop has not taken a request: the same as the next hop, if that is safe. */
    static RefusedException ofNextHop(Refusal.Asked asked, RaftTransportException cause) {
        Refusal refusal = Refusal.of(asked, cause).orElse(Refusal.PEER_UNREACHABLE);
        if (!(cause.getCause() instanceof RefusalResponse reply)) {
            return new RefusedException(refusal, cause.getMessage(), cause);
        }
        // WIRE: etcd takes any 403 or 410 for its removal, and any success for its peer's.
        boolean wouldMislead = HttpStatus.isSuccess(reply.status())
                || (Refusal.mayMeanRemoval(reply.status()) && !(cause instanceof RemovedMemberException));
        if (!wouldMislead) {
            return new RefusedException(refusal, reply, cause);
        }
        String text = reply.body().strip();
        String why = "it answered " + reply.status() + (text.isEmpty() ? "" : " " + LogText.quoted(text));
        return new RefusedException(Refusal.NOT_A_MEMBER, cause.getMessage(), why, cause);
    }

    /** The response to a post that a relay has failed to forward; empty if the next hop has not responded. */
    static Optional<RefusedException> ofForwardedPost(Throwable failure) {
        return Failures.cause(failure) instanceof RaftTransportException cause
                        && cause.getCause() instanceof RefusalResponse
                ? Optional.of(ofNextHop(Refusal.Asked.POST, cause))
                : Optional.empty();
    }

    private static String bodyOf(Refusal refusal, String why) {
        return refusal.words() + " (" + LogText.oneLine(why) + ")";
    }

    Refusal refusal() {
        return refusal;
    }

    /** Whether a relay only reports that its next hop has rejected the request, or is down. */
    boolean isOfNextHop() {
        return passedOn != null || refusal == Refusal.PEER_UNREACHABLE || refusal == Refusal.NOT_A_MEMBER;
    }

    /** The HTTP status for the sender. */
    int status() {
        return passedOn == null ? refusal.status() : passedOn.status();
    }

    /** The text for the sender, on one line. */
    String body() {
        return body;
    }

    /**
     * Responds as the other member did, or in the form of Go's {@code http.Error}: one line of plain text, which browsers do
     * not interpret.
     *
     * @param then as in {@link Exchanges#respond}
     */
    void respond(AsyncContext exchange, Runnable then) {
        HttpServletResponse response = (HttpServletResponse) exchange.getResponse();
        response.setStatus(status());
        if (passedOn == null) {
            response.setContentType("text/plain;charset=utf-8");
            response.setHeader("X-Content-Type-Options", "nosniff");
            Exchanges.respond(exchange, body + "\n", then);
        } else {
            // Only a stream needs it, and the refusal is passed on as it came.
            response.setHeader(Protocol.ACCEL_BUFFERING, null);
            if (passedOn.header(Protocol.CLUSTER_ID) == null && !response.containsHeader(Protocol.SERVER_VERSION)) {
                // A post, whose sender must not mistake a proxy's response for the member's.
                response.setHeader(Protocol.CLUSTER_ID, null);
            }
            passedOn.headers().forEach((name, values) -> {
                if (!name.equalsIgnoreCase(Protocol.SERVER_VERSION)) {
                    response.setHeader(name, values.get(0));
                    values.stream().skip(1).forEach(value -> response.addHeader(name, value));
                } else if (ServerVersion.isWellFormed(values.get(0))) {
                    // WIRE: etcd reads the version before the status, and a malformed one ends its process.
                    response.setHeader(name, ServerVersion.withoutPrefix(values.get(0)));
                }
            });
            Exchanges.respond(exchange, passedOn.body(), then);
        }
    }
}
