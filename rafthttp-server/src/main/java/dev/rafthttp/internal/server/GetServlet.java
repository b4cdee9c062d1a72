package dev.rafthttp.internal.server;

import dev.rafthttp.internal.protocol.Refusal;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

/**
 * Serves a small response to {@code GET} and 405 to all other methods, including {@code TRACE}, which {@code
 * HttpServlet} would echo. Anonymous requests are allowed, but a sender that claims a peer's ID must present that
 * peer's certificate.
 */
final class GetServlet extends HttpServlet {
    private final transient ClusterGuard guard;
    private final transient Responder reply;

    /** Builds the response. Must be thread-safe. */
    @FunctionalInterface
    interface Responder {
        /** Sets the headers and returns the body. */
        String to(HttpServletResponse response);
    }

    GetServlet(ClusterGuard guard, Responder reply) {
        this.guard = guard;
        this.reply = reply;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) {
        if (!request.getMethod().equals("GET")) {
            response.setHeader("Allow", "GET");
            AsyncContext exchange = Exchanges.open(request);
            new RefusedException(Refusal.METHOD_NOT_ALLOWED, "this path only allows GET")
                    .respond(exchange, () -> Exchanges.complete(exchange));
            return;
        }
        try {
            guard.checkName(request);
        } catch (RefusedException e) {
            guard.refuse(Exchanges.open(request), e);
            return;
        }
        // Build the body before going asynchronous, so that an Error can still produce a 503.
        String body = reply.to(response);
        AsyncContext exchange = Exchanges.open(request);
        Exchanges.respond(exchange, body, () -> Exchanges.complete(exchange));
    }
}
