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

    /** A body of this length may end in that time, if it is read at full speed. A stream never does. */
    private static final long READABLE_BYTES = 256 << 20;

    private RefusedBody() {}

    /**
     * Flushes the refusal, and begins to read the body, of a request whose body has no reader yet. A sender that waits
     * for {@code 100 Continue} sends no body, and nothing is read.
     */
    static void discard(HttpServletRequest request, HttpServletResponse response, PeerEnvironment environment)
            throws IOException {
        response.flushBuffer();
        if (request.getHeader("Expect") != null) {
            return;
        }
        RestOfBody rest = linger(Exchanges.open(request), Exchanges.metaData(request), environment.scheduler());
        long length = request.getContentLengthLong();
        if (length >= 0 && length <= READABLE_BYTES) {
            new ContentReader(Exchanges.body(request), environment.executor(), rest).start();
        } else {
            rest.readSlowly(Exchanges.body(request), environment.executor(), environment.scheduler()::schedule);
        }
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
