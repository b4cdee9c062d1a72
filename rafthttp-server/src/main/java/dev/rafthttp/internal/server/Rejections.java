package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.log.LogText.quoted;

import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.http.LingeringClose;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.Callback;
import org.slf4j.event.Level;

/**
 * Logs rejected requests and responds to them. An unread body is drained, so that the sender receives the response; see
 * {@link LingeringClose}. The request is aborted if that body does not end in time. Thread-safe.
 */
final class Rejections {
    /** Matches {@code rstAvoidanceDelay} in Go's HTTP server. */
    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final PeerEnvironment environment;
    private final PeerRegistry registry;
    private final RateLimitedLogger log;

    Rejections(PeerEnvironment environment, PeerRegistry registry) {
        this.environment = environment;
        this.registry = registry;
        this.log = new RateLimitedLogger(Rejections.class, environment.scheduler()::nanoTime);
    }

    /** Rejects a post and then discards its unread body. */
    void rejectPost(HttpServletRequest request, Rejection rejection) {
        Content.Source body = Exchanges.body(request);
        Executor executor = Exchanges.executor(request, environment.executor());
        respond(request, rejection, drain -> new ContentReader(body, executor, drain).start());
    }

    /**
     * Rejects a stream request and then discards its body. Unlike {@link #rejectPost}, this method throttles reads,
     * because a stream body never ends.
     */
    void rejectStream(HttpServletRequest request, Rejection rejection) {
        Content.Source body = Exchanges.body(request);
        Executor executor = Exchanges.executor(request, environment.executor());
        respond(request, rejection, drain -> drain.readThrottled(body, executor, environment.scheduler()::schedule));
    }

    private void respond(HttpServletRequest request, Rejection rejection, Consumer<LingeringClose> read) {
        AsyncContext exchange = Exchanges.open(request);
        if (request.getHeader("Expect") != null) {
            // The sender is waiting for 100 Continue and will not send a body.
            reject(exchange, rejection, () -> Exchanges.complete(exchange));
            return;
        }
        reject(
                exchange,
                rejection,
                () -> read.accept(linger(exchange, environment.scheduler(), () -> Exchanges.complete(exchange))));
    }

    /** Rejects a stream whose peer was removed or closed after the request was admitted. */
    void rejectClosedPeer(AsyncContext exchange, PeerException cause) {
        RejectionReason reason = registry.isRunning() ? RejectionReason.SENDER_NOT_FOUND : RejectionReason.NOT_RUNNING;
        reject(exchange, Rejection.of(reason, cause.getMessage()));
    }

    /**
     * Ends an exchange whose body could not be read. If the cause is a rejection, sends it as the response. Otherwise,
     * aborts the exchange so that the sender retries.
     */
    void rejectOrAbort(AsyncContext exchange, Throwable cause) {
        if (cause instanceof RejectedException rejected) {
            reject(exchange, rejected.rejection());
        } else {
            Exchanges.abort(exchange);
        }
    }

    /** Sends a rejection and completes the exchange. */
    void reject(AsyncContext exchange, Rejection rejection) {
        try {
            reject(exchange, rejection, () -> Exchanges.complete(exchange));
        } catch (RuntimeException e) {
            // Jetty has already ended the request. Abort so that the sender does not hang.
            Exchanges.abort(exchange);
            throw e;
        }
    }

    /**
     * Sends a rejection asynchronously and logs it, subject to rate limiting, unless a relay has chosen it.
     *
     * @param then run when the write succeeds or fails
     */
    void reject(AsyncContext exchange, Rejection rejection, Runnable then) {
        if (!rejection.isRelayed()) {
            log((HttpServletRequest) exchange.getRequest(), rejection);
        }
        Exchanges.respond(exchange, rejection, then);
    }

    private void log(HttpServletRequest request, Rejection rejection) {
        RejectionReason reason = Objects.requireNonNull(rejection.reason());
        log.forReason(reason)
                .log(
                        logLevel(reason),
                        "rejected {} {} from member {} at {} with {} \"{}\": {}",
                        request.getMethod(),
                        request.getRequestURI(),
                        quoted(request.getHeader(Protocol.SERVER_FROM)),
                        request.getRemoteAddr(),
                        reason.status(),
                        rejection.body().strip(),
                        rejection.detail());
    }

    /** Returns DEBUG for the rejections that occur in a healthy cluster, and WARN for all others. */
    private static Level logLevel(RejectionReason reason) {
        return switch (reason) {
            // The transport or its Raft node is starting, stopping or being replaced.
            case NOT_RUNNING, NO_NODE, NODE_DETACHED, POST_CLOSING, SNAPSHOT_CLOSING -> Level.DEBUG;
            // The batch's stream has ended, which is logged separately.
            case UNKNOWN_STREAM -> Level.DEBUG;
            // Routine after a restart or behind a retrying proxy. The sender counts and logs it.
            case OUTCOME_UNKNOWN -> Level.DEBUG;
            // Declines a snapshot upload, after which the sender falls back to a post or a message.
            case NOT_FOUND -> Level.DEBUG;
            default -> Level.WARN;
        };
    }

    /**
     * Creates a sink that discards the rest of a body.
     *
     * @param onComplete run when reading stops
     */
    static LingeringClose linger(AsyncContext exchange, Scheduler scheduler, Runnable onComplete) {
        LingeringClose body = new LingeringClose(Exchanges.aborter(exchange)::run, Callback.from(onComplete));
        scheduler.schedule(body::timeOut, LINGER_NANOS);
        return body;
    }
}
