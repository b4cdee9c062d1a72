package dev.rafthttp.internal.server;

import dev.rafthttp.internal.http.LingeringClose;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.peer.common.PeerEnvironment;
import dev.rafthttp.internal.util.Scheduler;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.Callback;

/**
 * Drains the body of a rejected request so that the sender receives the response; see {@link LingeringClose}. Aborts
 * the request if the body does not end in time.
 */
final class RejectedBody {
    /** Matches {@code rstAvoidanceDelay} in Go's HTTP server. */
    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final PeerEnvironment environment;
    private final ClusterGuard guard;

    RejectedBody(PeerEnvironment environment, ClusterGuard guard) {
        this.environment = environment;
        this.guard = guard;
    }

    /** Rejects a post and then discards its unread body. */
    void rejectPost(HttpServletRequest request, RejectedException rejection) {
        Content.Source body = Exchanges.body(request);
        Executor executor = Exchanges.executor(request, environment.executor());
        respond(request, rejection, drain -> new ContentReader(body, executor, drain).start());
    }

    /**
     * Rejects a stream request and then discards its body. Unlike {@link #rejectPost}, this method throttles reads,
     * because a stream body never ends.
     */
    void rejectStream(HttpServletRequest request, RejectedException rejection) {
        Content.Source body = Exchanges.body(request);
        Executor executor = Exchanges.executor(request, environment.executor());
        respond(request, rejection, drain -> drain.readThrottled(body, executor, environment.scheduler()::schedule));
    }

    private void respond(HttpServletRequest request, RejectedException rejection, Consumer<LingeringClose> read) {
        AsyncContext exchange = Exchanges.open(request);
        if (request.getHeader("Expect") != null) {
            // The sender is waiting for 100 Continue and will not send a body.
            guard.reject(exchange, rejection, () -> Exchanges.complete(exchange));
            return;
        }
        guard.reject(
                exchange,
                rejection,
                () -> read.accept(linger(exchange, environment.scheduler(), () -> Exchanges.complete(exchange))));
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
