package dev.rafthttp.internal.server;

import dev.rafthttp.internal.log.RateLimitedLogger;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Ends the exchange when a servlet throws an {@link Error}. Jetty only logs the error, which would leave the sender of
 * an asynchronous request waiting forever. Also rejects a request that a filter has made synchronous. Thread-safe.
 */
final class ErrorGuard extends HttpServlet {
    private final transient HttpServlet servlet;
    private final transient RateLimitedLogger log;
    private final AtomicBoolean hasLoggedFilters;

    /** All servlets of a member share {@code log} and {@code hasLoggedFilters}. */
    ErrorGuard(HttpServlet servlet, RateLimitedLogger log, AtomicBoolean hasLoggedFilters) {
        this.hasLoggedFilters = hasLoggedFilters;
        this.servlet = servlet;
        this.log = log;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response)
            throws ServletException, IOException {
        if (!request.isAsyncSupported()) {
            rejectSynchronous(request, response);
            return;
        }
        try {
            servlet.service(request, response);
        } catch (Error e) {
            try {
                end(request, response);
            } finally {
                log.error("failed to handle {} {}", request.getMethod(), request.getRequestURI(), e);
            }
        }
    }

    private void rejectSynchronous(HttpServletRequest request, HttpServletResponse response) {
        if (!hasLoggedFilters.getAndSet(true)) {
            log.error(
                    "cannot serve {}: the servlet filters {} do not support asynchronous requests; register them with"
                            + " setAsyncSupported(true), or exclude /raft and the paths below it",
                    request.getRequestURI(),
                    HostServer.synchronousFilters(request));
        }
        response.setHeader("Connection", "close");
        response.setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
    }

    private static void end(HttpServletRequest request, HttpServletResponse response) {
        if (!request.isAsyncStarted() && !response.isCommitted()) {
            response.reset();
            response.setHeader("Connection", "close");
            response.setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
            return;
        }
        Exchanges.abort(Exchanges.open(request));
    }
}
