package dev.rafthttp.internal.server;

import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests that continue after their servlet has returned. All responses are written here, beneath the servlet's own output,
 * which blocks while a client does not read.
 */
final class Exchanges {
    private static final Logger LOG = LoggerFactory.getLogger(Exchanges.class);

    private Exchanges() {}

    /** Keeps a request open, without a time limit. */
    static AsyncContext open(HttpServletRequest request) {
        if (request.isAsyncStarted()) {
            return request.getAsyncContext();
        }
        AsyncContext exchange = request.startAsync();
        exchange.setTimeout(0);
        return exchange;
    }

    /** The body of a request, beneath the servlet's own input, which would copy and hand over to another thread. */
    static Content.Source body(HttpServletRequest request) {
        return ServletContextRequest.getServletContextRequest(request);
    }

    /** What Jetty knows of the connection that a request came on. */
    static ConnectionMetaData metaData(HttpServletRequest request) {
        return ServletContextRequest.getServletContextRequest(request).getConnectionMetaData();
    }

    /** The response to a request, whose writes do not block. */
    static Response response(AsyncContext exchange) {
        return core(exchange).getServletContextResponse().getWrapped();
    }

    private static ServletContextRequest core(AsyncContext exchange) {
        return ServletContextRequest.getServletContextRequest(exchange.getRequest());
    }

    /**
     * Writes the headers and the whole body of a response. Any thread; does not block.
     *
     * @param then run when that has succeeded or failed
     */
    static void respond(AsyncContext exchange, String body, Runnable then) {
        respond(exchange, StandardCharsets.UTF_8.encode(body), then);
    }

    /** The same for bytes. */
    static void respond(AsyncContext exchange, ByteBuffer body, Runnable then) {
        RecordedResponse.record(exchange, body);
        write(exchange, true, body, then);
    }

    /** Writes only the headers of a response; otherwise as {@link #respond}. */
    static void commit(AsyncContext exchange, Runnable then) {
        write(exchange, false, BufferUtil.EMPTY_BUFFER, then);
    }

    private static void write(AsyncContext exchange, boolean isLast, ByteBuffer content, Runnable then) {
        Runnable guarded = () -> {
            try {
                then.run();
            } catch (RuntimeException | Error e) {
                // Jetty would only log it, and the client would wait for ever.
                abort(exchange);
                throw e;
            }
        };
        response(exchange).write(isLast, content, Callback.from(InvocationType.NON_BLOCKING, guarded, failure -> {
            LOG.debug("the client was gone before it got its response", failure);
            guarded.run();
        }));
    }

    /**
     * Makes a task that breaks a request off, so that its client notices at once and its reads and writes fail. Over HTTP/1 that
     * closes the connection; docs/adr/0002. Over HTTP/2 other requests share the connection, and only this one fails. The task
     * may run on any thread, also after the end of the request.
     */
    static Runnable cutter(AsyncContext exchange) {
        ServletContextRequest request = core(exchange);
        ConnectionMetaData connection = request.getConnectionMetaData();
        if (connection.getHttpVersion().getVersion() < HttpVersion.HTTP_2.getVersion()) {
            return connection.getConnection().getEndPoint()::close;
        }
        StreamReset reset = new StreamReset(request);
        Request.addCompletionListener(request, failure -> reset.forget());
        return reset;
    }

    /** Fails a request unless it is over, because Jetty then uses its state for another one. */
    private static final class StreamReset implements Runnable {
        private @Nullable ServletContextRequest request;

        StreamReset(ServletContextRequest request) {
            this.request = request;
        }

        synchronized void forget() {
            request = null;
        }

        @Override
        public synchronized void run() {
            ServletContextRequest open = request;
            request = null;
            if (open != null) {
                EofException cause = new EofException("closed by this member");
                open.fail(cause);
                // That only fails reads and writes. If the request were completed now, the client would see a proper
                // end.
                open.getServletChannel().abort(cause);
            }
        }
    }

    /** Breaks a request off, and ends it. Any thread. */
    static void abort(AsyncContext exchange) {
        try {
            RecordedResponse.recordNone(exchange);
            cutter(exchange).run();
        } catch (IllegalStateException e) {
            LOG.debug("Jetty has completed the request itself, because of its connection", e);
        } finally {
            complete(exchange);
        }
    }

    /** Ends a request. Any thread. */
    static void complete(AsyncContext exchange) {
        try {
            RecordedResponse.record(exchange, BufferUtil.EMPTY_BUFFER);
            exchange.complete();
        } catch (IllegalStateException e) {
            LOG.debug("Jetty has completed the request itself, because of its connection", e);
        }
    }
}
