package dev.rafthttp.internal.server;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.spi.relay.RefusalResponse;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletResponse;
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
    RefusedException(Refusal refusal, RefusalResponse reply, RaftTransportException cause) {
        super(LogText.oneLine(cause.getMessage()), cause);
        this.refusal = refusal;
        this.body = LogText.oneLine(reply.body().strip());
        this.passedOn = reply;
    }

    private static String bodyOf(Refusal refusal, String why) {
        return refusal.words() + " (" + LogText.oneLine(why) + ")";
    }

    Refusal refusal() {
        return refusal;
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
