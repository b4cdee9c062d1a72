package dev.rafthttp.internal.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.http.AcceptedEndPoint;
import dev.rafthttp.internal.http.ConnectionLimiter;
import dev.rafthttp.internal.protocol.Rejection;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.io.IdleTimeout;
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
 * Utilities for asynchronous requests. Responses are written through Jetty's core API, because the servlet output
 * stream blocks if the client stops reading.
 */
final class Exchanges {
    private static final Logger LOG = LoggerFactory.getLogger(Exchanges.class);

    private Exchanges() {}

    /** Puts a request into asynchronous mode with no timeout. */
    static AsyncContext open(HttpServletRequest request) {
        if (request.isAsyncStarted()) {
            return request.getAsyncContext();
        }
        AsyncContext exchange = request.startAsync();
        exchange.setTimeout(0);
        return exchange;
    }

    /** Returns the request body, bypassing the servlet input stream to avoid a copy and a thread handoff. */
    static Content.Source body(HttpServletRequest request) {
        return ServletContextRequest.getServletContextRequest(request);
    }

    static ConnectionMetaData metaData(HttpServletRequest request) {
        return ServletContextRequest.getServletContextRequest(request).getConnectionMetaData();
    }

    /** Returns the executor for work on behalf of a client that may be unauthenticated. */
    static Executor executor(HttpServletRequest request, Executor ifMounted) {
        return AcceptedEndPoint.executorOf(metaData(request).getConnection().getEndPoint(), ifMounted);
    }

    /** Returns the core response, which supports non-blocking writes. */
    static Response response(AsyncContext exchange) {
        return core(exchange).getServletContextResponse().getWrapped();
    }

    private static ServletContextRequest core(AsyncContext exchange) {
        return ServletContextRequest.getServletContextRequest(exchange.getRequest());
    }

    /** Sends a response without a body, and completes the exchange. May be called from any thread. */
    static void respond(AsyncContext exchange, int status) {
        ((HttpServletResponse) exchange.getResponse()).setStatus(status);
        restartIdleTimeout(exchange);
        complete(exchange);
    }

    /**
     * Writes a complete response asynchronously. May be called from any thread.
     *
     * @param then run when the write succeeds or fails
     */
    static void respond(AsyncContext exchange, String body, Runnable then) {
        respond(exchange, StandardCharsets.UTF_8.encode(body), then);
    }

    /** Writes a complete response with a binary body asynchronously. */
    static void respond(AsyncContext exchange, ByteBuffer body, Runnable then) {
        write(exchange, true, body, then);
    }

    /** Writes only the response headers, asynchronously. */
    static void commit(AsyncContext exchange, Runnable then) {
        write(exchange, false, BufferUtil.EMPTY_BUFFER, then);
    }

    private static void write(AsyncContext exchange, boolean isLast, ByteBuffer content, Runnable then) {
        Runnable guarded = () -> {
            try {
                then.run();
            } catch (Throwable e) {
                // Abort the request, because Jetty would only log the exception and the client would wait forever.
                abort(exchange);
                throw e;
            }
        };
        restartIdleTimeout(exchange);
        response(exchange).write(isLast, content, Callback.from(InvocationType.NON_BLOCKING, guarded, failure -> {
            LOG.debug("failed to write response", failure);
            guarded.run();
        }));
    }

    /**
     * Gives a response the whole idle timeout. Jetty counts the wait for Raft or the disk as idle time. It ignores an
     * expiry during that wait, but fails a write that has only just begun. A timer that is already running can still
     * do that, and the sender then reports a failure.
     */
    private static void restartIdleTimeout(AsyncContext exchange) {
        EndPoint connection =
                core(exchange).getConnectionMetaData().getConnection().getEndPoint();
        if (ConnectionLimiter.outermost(connection) instanceof IdleTimeout socket) {
            socket.notIdle();
        }
    }

    /**
     * Returns a task that aborts a request. Pending reads and writes fail, and the client notices the abort
     * immediately. With HTTP/1, the task closes the connection (see docs/adr/0002); with HTTP/2, it resets only the
     * request's stream. The task may run on any thread, even after the request has completed.
     */
    static Runnable aborter(AsyncContext exchange) {
        ServletContextRequest request = core(exchange);
        ConnectionMetaData connection = request.getConnectionMetaData();
        if (connection.getHttpVersion().getVersion() < HttpVersion.HTTP_2.getVersion()) {
            return connection.getConnection().getEndPoint()::close;
        }
        StreamReset reset = new StreamReset(request);
        Request.addCompletionListener(request, failure -> reset.onCompleted());
        return reset;
    }

    /**
     * A task that fails a request if it is still in flight. A completed request must not be accessed, because Jetty
     * recycles it.
     */
    private static final class StreamReset implements Runnable {
        @GuardedBy("this") private @Nullable ServletContextRequest request;

        StreamReset(ServletContextRequest request) {
            this.request = request;
        }

        synchronized void onCompleted() {
            request = null;
        }

        @Override
        public synchronized void run() {
            ServletContextRequest open = request;
            request = null;
            if (open != null) {
                EofException cause = new EofException("request aborted locally");
                open.fail(cause);
                // fail() affects only reads and writes, so also abort the channel. Otherwise the response would appear
                // to end normally.
                open.getServletChannel().abort(cause);
            }
        }
    }

    /** Aborts and completes a request. May be called from any thread. */
    static void abort(AsyncContext exchange) {
        try {
            aborter(exchange).run();
        } catch (IllegalStateException e) {
            LOG.debug("request already completed after a connection failure", e);
        } finally {
            complete(exchange);
        }
    }

    /** Completes a request. May be called from any thread. */
    static void complete(AsyncContext exchange) {
        try {
            exchange.complete();
        } catch (IllegalStateException e) {
            LOG.debug("request already completed after a connection failure", e);
        }
    }

    /**
     * Sends a rejection, or aborts the exchange if the rejection has no response.
     *
     * @param then run when the write succeeds or fails
     */
    static void respond(AsyncContext exchange, Rejection rejection, Runnable then) {
        if (rejection.isAbort()) {
            abort(exchange);
            return;
        }
        HttpServletResponse response = (HttpServletResponse) exchange.getResponse();
        response.setStatus(rejection.status());
        rejection.headers().forEach((name, values) -> {
            response.setHeader(name, values.isEmpty() ? null : values.get(0));
            values.stream().skip(1).forEach(value -> response.addHeader(name, value));
        });
        respond(exchange, rejection.body(), then);
    }
}
