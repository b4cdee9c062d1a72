package dev.rafthttp.server;

import dev.rafthttp.jetty.ContentReader;
import dev.rafthttp.jetty.RestOfBody;
import dev.rafthttp.peer.PeerEnvironment;
import dev.rafthttp.runtime.Scheduler;
import dev.rafthttp.server.connector.Visitors;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.util.Callback;

/**
 * Lets a sender see that its request was refused, by reading the rest of the body; {@link RestOfBody} says why. The
 * connection is closed if the body has not ended when the time is over.
 */
final class RefusedBody {
    /** Go's server waits for the same time, its {@code rstAvoidanceDelay}. */
    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private RefusedBody() {}

    /**
     * Flushes the refusal, and begins to read the body, of a request whose body has no reader yet. A sender that waits
     * for {@code 100 Continue} sends no body, and nothing is read.
     */
    static void discard(HttpServletRequest request, HttpServletResponse response, PeerEnvironment environment)
            throws IOException {
        flush(request, response, environment)
                .ifPresent(rest -> new ContentReader(Exchanges.body(request), environment.executor(), rest).start());
    }

    /** As {@link #discard}, but reads with pauses: a stream never ends in time, however fast it is read. */
    static void discardStream(HttpServletRequest request, HttpServletResponse response, PeerEnvironment environment)
            throws IOException {
        flush(request, response, environment)
                .ifPresent(rest -> rest.readSlowly(
                        Exchanges.body(request), environment.executor(), environment.scheduler()::schedule));
    }

    /** Flushes the refusal. Returns the sink for the rest of the body; empty if none is sent. */
    private static Optional<RestOfBody> flush(
            HttpServletRequest request, HttpServletResponse response, PeerEnvironment environment) throws IOException {
        response.flushBuffer();
        return request.getHeader("Expect") == null
                ? Optional.of(linger(Exchanges.open(request), Exchanges.metaData(request), environment.scheduler()))
                : Optional.empty();
    }

    /** Makes a sink for the rest of a body that is being read already. Call after the refusal was flushed. */
    static RestOfBody linger(AsyncContext exchange, ConnectionMetaData connection, Scheduler scheduler) {
        Runnable complete = () -> Exchanges.complete(exchange);
        RestOfBody body = new RestOfBody(() -> cut(connection), Callback.from(complete));
        scheduler.schedule(body::giveUp, LINGER_NANOS);
        return body;
    }

    /** To read for half a second may have taken as much of a core, so the next requests of this sender wait sooner. */
    private static void cut(ConnectionMetaData connection) {
        connection.getConnection().getEndPoint().close();
        Visitors.unusable(connection);
    }
}
