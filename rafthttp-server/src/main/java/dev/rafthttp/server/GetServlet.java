package dev.rafthttp.server;

import dev.rafthttp.peer.Refusal;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Gives one small response to {@code GET}, and 405 to all other methods. {@code HttpServlet} itself would echo a
 * {@code TRACE}. Anybody may ask; but a sender that says which peer it is must have the certificate of that peer.
 */
final class GetServlet extends HttpServlet {
    private final transient ClusterGuard guard;
    private final transient Answer reply;

    /** Makes the response. Any thread. */
    @FunctionalInterface
    interface Answer {
        /** Sets the headers, and returns the body. */
        String to(HttpServletResponse response);
    }

    GetServlet(ClusterGuard guard, Answer reply) {
        this.guard = guard;
        this.reply = reply;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        if (!request.getMethod().equals("GET")) {
            response.setHeader("Allow", "GET");
            new RefusedException(Refusal.METHOD_NOT_ALLOWED, "this path only answers GET").respond(response);
            return;
        }
        try {
            guard.checkName(request);
        } catch (RefusedException e) {
            guard.refuse(request, response, e);
            return;
        }
        byte[] body = reply.to(response).getBytes(StandardCharsets.UTF_8);
        response.setContentLength(body.length);
        response.getOutputStream().write(body);
    }
}
