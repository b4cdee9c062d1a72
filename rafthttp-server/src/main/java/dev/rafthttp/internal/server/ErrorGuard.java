package dev.rafthttp.internal.server;

import dev.rafthttp.internal.util.RateLimitedLogger;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;

/**
 * Ends the exchange when a servlet throws an {@link Error}. Jetty only logs the error, which would leave the sender of
 * an asynchronous request waiting forever. Thread-safe.
 */
final class ErrorGuard extends HttpServlet {
    private final transient HttpServlet servlet;
    private final transient RateLimitedLogger log;

    /** @param log shared by all servlets of a member */
    ErrorGuard(HttpServlet servlet, RateLimitedLogger log) {
        this.servlet = servlet;
        this.log = log;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response)
            throws ServletException, IOException {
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
