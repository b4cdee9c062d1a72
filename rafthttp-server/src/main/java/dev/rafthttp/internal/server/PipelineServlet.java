package dev.rafthttp.internal.server;

import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.RejectedException;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.Executor;

/**
 * Serves {@code POST /raft}, responding once Raft accepts the message. Corresponds to etcd's {@code pipelineHandler}.
 */
final class PipelineServlet extends HttpServlet {
    private final transient PeerEnvironment environment;
    private final transient Admission admission;
    private final transient Rejections rejections;

    /**
     * The single-threaded executor that reads large bodies. Reads never block, so more threads would only compete with
     * the streams for CPU.
     */
    private final transient Executor readers;

    PipelineServlet(PeerEnvironment environment, Admission admission, Rejections rejections) {
        this.environment = environment;
        this.admission = admission;
        this.rejections = rejections;
        this.readers = new LimitedExecutor(environment.executor(), 1);
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        try {
            AdmittedPost post = admission.admitPost(request, response);
            long length = request.getContentLengthLong();
            BodyBuffer.checkLength(length, environment.config().maxMessageBytes());
            var sink = new MessagePost(environment, admission, rejections, post, Exchanges.open(request), length);
            Executor executor = post.sender().isPresent() ? readers : Exchanges.executor(request, readers);
            new ContentReader(Exchanges.body(request), executor, sink).start();
        } catch (RejectedException e) {
            rejections.rejectPost(request, e.rejection());
        }
    }
}
