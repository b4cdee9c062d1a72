package dev.rafthttp.internal.server;

import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.common.LocalNode.Recipient;
import dev.rafthttp.internal.peer.common.PeerEnvironment;
import dev.rafthttp.internal.util.LimitedExecutor;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * Serves {@code POST /raft}, responding once Raft accepts the message. Corresponds to etcd's {@code pipelineHandler}.
 */
final class PipelineServlet extends HttpServlet {
    private final transient PeerEnvironment environment;
    private final transient ClusterGuard guard;

    /**
     * The single-threaded executor that reads large bodies. Reads never block, so more threads would only compete with
     * the streams for CPU.
     */
    private final transient Executor readers;

    PipelineServlet(PeerEnvironment environment, ClusterGuard guard) {
        this.environment = environment;
        this.guard = guard;
        this.readers = new LimitedExecutor(environment.executor(), 1);
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        try {
            Recipient recipient = guard.bind(request, response);
            Optional<Peer> sender = guard.checkPost(recipient, request, response);
            BodyBuffer.checkLength(
                    request.getContentLengthLong(), environment.config().maxMessageBytes());
            MessagePost post = new MessagePost(
                    environment,
                    guard,
                    recipient,
                    sender,
                    Exchanges.open(request),
                    guard.charge(sender),
                    request.getContentLengthLong());
            Executor executor = sender.isPresent() ? readers : Exchanges.executor(request, readers);
            new ContentReader(Exchanges.body(request), executor, post).start();
        } catch (RejectedException e) {
            new RejectedBody(environment, guard).rejectPost(request, e);
        }
    }
}
