package dev.rafthttp.internal.server;

import dev.rafthttp.internal.protocol.Refusal;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

/**
 * Gives one small response to {@code GET}, and 405 to all other methods. {@code HttpServlet} itself would echo a
 * {@code TRACE}. Anybody may ask; but a sender that says which peer it is must have the certificate of that peer.
 */
final class GetServlet extends HttpServlet {
    private final transient ClusterGuard guard;
    private final transient Responder reply;

    /** Makes the response. Any thread. */
    @FunctionalInterface
    interface Responder {
        /** Sets the headers, and returns the body. */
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
        // First, so that an error in it can still result in a 503.
        String body = reply.to(response);
        AsyncContext exchange = Exchanges.open(request);
        Exchanges.respond(exchange, body, () -> Exchanges.complete(exchange));
    }
}
