package dev.rafthttp.internal.server;

import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.server.connector.ConnectionLimiter;
import dev.rafthttp.internal.util.Scheduler;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.util.Callback;

/**
 * Lets a sender see that its request was refused, by reading the rest of the body; {@link LingeringClose} says why. The request is
 * broken off if the body has not ended when the time is over.
 */
final class RefusedBody {
    /** Go's server waits for the same time, its {@code rstAvoidanceDelay}. */
    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final PeerEnvironment environment;
    private final ClusterGuard guard;

    RefusedBody(PeerEnvironment environment, ClusterGuard guard) {
        this.environment = environment;
        this.guard = guard;
    }

    /** Refuses a post whose body has no reader yet, and then reads the body. */
    void refusePost(HttpServletRequest request, RefusedException refused) {
        discard(request, (exchange, then) -> guard.refuse(exchange, refused, then));
    }

    /** Responds to a post whose body has no reader yet, and then discards the body. */
    void discard(HttpServletRequest request, BiConsumer<AsyncContext, Runnable> responder) {
        Content.Source body = Exchanges.body(request);
        respond(request, responder, rest -> new ContentReader(body, environment.executor(), rest).start());
    }

    /** As {@link #refusePost}, but reads with pauses: a stream never ends in time, however fast it is read. */
    void refuseStream(HttpServletRequest request, RefusedException refused) {
        Content.Source body = Exchanges.body(request);
        respond(
                request,
                (exchange, then) -> guard.refuse(exchange, refused, then),
                rest -> rest.readSlowly(body, environment.executor(), environment.scheduler()::schedule));
    }

    private void respond(
            HttpServletRequest request, BiConsumer<AsyncContext, Runnable> responder, Consumer<LingeringClose> read) {
        AsyncContext exchange = Exchanges.open(request);
        if (request.getHeader("Expect") != null) {
            // Its sender waits for 100 Continue, and sends no body.
            responder.accept(exchange, () -> Exchanges.complete(exchange));
            return;
        }
        responder.accept(
                exchange,
                () -> read.accept(linger(exchange, environment.scheduler(), () -> Exchanges.complete(exchange))));
    }

    /**
     * Makes a sink for the rest of a body.
     *
     * @param ended run when nothing more is read
     */
    static LingeringClose linger(AsyncContext exchange, Scheduler scheduler, Runnable ended) {
        ConnectionMetaData connection = Exchanges.metaData((HttpServletRequest) exchange.getRequest());
        Runnable cut = Exchanges.cutter(exchange);
        LingeringClose body = new LingeringClose(
                () -> {
                    cut.run();
                    // To read for half a second may have taken as much of a core.
                    ConnectionLimiter.unusable(connection);
                },
                Callback.from(ended));
        scheduler.schedule(body::giveUp, LINGER_NANOS);
        return body;
    }
}
