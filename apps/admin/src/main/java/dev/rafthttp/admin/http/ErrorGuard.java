package dev.rafthttp.admin.http;

import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogLimiter;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.QuietException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends each exchange that an {@link Error} interrupts, counts the error and logs it. The response is 503 if memory was
 * missing, and otherwise 500. If the response has already begun, or if there is no memory for one, the connection is closed.
 * Jetty would leave the client waiting in the last case. Any thread.
 */
public final class ErrorGuard extends Handler.Wrapper {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorGuard.class);

    /** Set for a request whose handler has responded to an error itself. */
    private static final String HANDLED = ErrorGuard.class.getName();

    private final Runnable counter;
    private final LogLimiter log = new LogLimiter(System::nanoTime);

    /** @param counter run once for each exchange that an error has ended. Must not throw */
    public ErrorGuard(Runnable counter, Handler handler) {
        super(handler);
        this.counter = counter;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        Exchange exchange = new Exchange(request, response, callback);
        try {
            return super.handle(request, response, exchange);
        } catch (Error e) {
            exchange.failed(e);
            return true;
        }
    }

    /** Lets the guard count a failure that a handler responds to and logs itself, if an {@link Error} is its cause. */
    public static void handled(Request request, Throwable failure) {
        if (Failures.isByError(failure)) {
            request.setAttribute(HANDLED, true);
        }
    }

    private void log(Request request, Throwable cause) {
        long suppressed = log.acquire();
        if (suppressed >= 0) {
            LOG.error(
                    "{} {} ended by an error; {} more since the last such line",
                    request.getMethod(),
                    Request.getPathInContext(request),
                    suppressed,
                    cause);
        }
    }

    /** The end of one exchange. Only the first call counts, because an error may come after the response. */
    private final class Exchange extends Callback.Nested {
        private final Request request;
        private final Response response;
        private final AtomicBoolean ended = new AtomicBoolean();

        Exchange(Request request, Response response, Callback callback) {
            super(callback);
            this.request = request;
            this.response = response;
        }

        @Override
        public void succeeded() {
            if (end()) {
                super.succeeded();
            }
        }

        @Override
        public void failed(Throwable cause) {
            if (!Failures.isByError(cause)) {
                if (end()) {
                    super.failed(cause);
                }
                return;
            }
            try {
                if (ended.compareAndSet(false, true)) {
                    counter.run();
                    if (!isHandled(cause)) {
                        request.getConnectionMetaData()
                                .getConnection()
                                .getEndPoint()
                                .close();
                        super.failed(new QuietException.Exception(cause));
                    }
                }
            } finally {
                // Last, because a line needs memory too.
                log(request, cause);
            }
        }

        /** Returns whether this is the first call. */
        private boolean end() {
            if (!ended.compareAndSet(false, true)) {
                return false;
            }
            if (request.getAttribute(HANDLED) != null) {
                counter.run();
            }
            return true;
        }

        private boolean isHandled(Throwable cause) {
            if (response.isCommitted()) {
                return false;
            }
            try {
                response.reset();
                response.getHeaders().put(HttpHeader.CONNECTION, "close");
                Response.writeError(
                        request,
                        response,
                        getCallback(),
                        cause instanceof OutOfMemoryError
                                ? HttpStatus.SERVICE_UNAVAILABLE_503
                                : HttpStatus.INTERNAL_SERVER_ERROR_500);
                return true;
            } catch (RuntimeException | Error e) {
                LOG.debug("could not respond to {}", request, e);
                return false;
            }
        }
    }
}
