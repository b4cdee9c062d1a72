package dev.rafthttp.internal.server;

import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.util.LimitedExecutor;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Executor;

/** {@code POST /raft}: takes one message, and responds when Raft has taken it; etcd's {@code pipelineHandler}. */
final class PipelineServlet extends HttpServlet {
    private final transient PeerEnvironment environment;
    private final transient ClusterGuard guard;

    /** Goes on with long bodies. To read does not block, so more threads would only take the cores from the streams. */
    private final transient Executor readers;

    PipelineServlet(PeerEnvironment environment, ClusterGuard guard) {
        this.environment = environment;
        this.guard = guard;
        this.readers = new LimitedExecutor(environment.executor(), 1);
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        TransportConfig config = environment.config();
        try {
            if (!request.getMethod().equals("POST")) {
                response.setHeader("Allow", "POST");
                throw new RefusedException(Refusal.METHOD_NOT_ALLOWED, "messages are posted");
            }
            response.setHeader(Protocol.CLUSTER_ID, config.clusterId().toString());
            guard.checkCluster(request);
            Optional<Peer> sender = guard.postSender(request);
            if (sender.isPresent()) {
                guard.checkConnectionLimit(sender.get(), request);
            }
            ClusterGuard.checkNotEncoded(request);
            MessagePost.checkLength(request.getContentLengthLong(), config);
            MessagePost post = new MessagePost(
                    environment,
                    guard,
                    sender,
                    Exchanges.open(request),
                    Exchanges.metaData(request),
                    guard.charge(sender),
                    request.getContentLengthLong());
            new ContentReader(Exchanges.body(request), readers, post).start();
        } catch (RefusedException e) {
            new RefusedBody(environment, guard).refusePost(request, e);
        }
    }
}
