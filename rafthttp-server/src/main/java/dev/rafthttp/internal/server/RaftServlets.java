package dev.rafthttp.internal.server;

import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.RequestHistory;
import dev.rafthttp.internal.peer.StreamOrigin;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.connector.ClientTrust;
import dev.rafthttp.internal.snapshot.Uploads;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.util.LogLimiter;
import jakarta.servlet.http.HttpServlet;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.ee11.servlet.ServletHolder;

/**
 * Everything that a member serves to its peers, as servlets to be mounted into a Jetty server: {@code /raft},
 * {@code /raft/stream/…}, {@code /raft/snapshot} and {@code /raft/probing}; and {@code /version}, {@code /members} and
 * {@code /downgrade/enabled}, for which etcd members ask.
 *
 * <p>The servlets hold no thread and no timer while there is no request, and need not be closed: streams are closed
 * with the peers of the registry, and with the server.
 */
public final class RaftServlets {
    private final ClusterGuard guard;
    private final HttpServlet pipeline;
    private final HttpServlet streams;
    private final HttpServlet snapshots;
    private final HttpServlet uploads;
    private final MemberEndpoints responses;
    private final LogLimiter errors;

    /**
     * @param environment what the peers in the registry share
     * @param registry the peers whose streams and posts are accepted
     * @param uploads started and closed by the caller; empty if snapshots with data are rejected
     * @param tls the files by which the certificates of clients are checked; empty if there is no TLS
     */
    public RaftServlets(
            PeerEnvironment environment, PeerRegistry registry, Optional<Uploads> uploads, Optional<TlsReloader> tls) {
        this.guard = new ClusterGuard(environment, registry, ClientTrust.of(environment.config(), tls));
        RequestHistory<Optional<RecordedResponse>> history = new RequestHistory<>(Optional.empty());
        String digest = StreamOrigin.digestOf(registry.instance().toString());
        UnaryOperator<HttpServlet> atMostOnce = servlet ->
                new ReplayGuard(servlet, environment, guard, history, () -> digest + "-" + registry.receiveEpoch());
        this.pipeline = atMostOnce.apply(new PipelineServlet(environment, guard));
        this.streams = atMostOnce.apply(new StreamServlet(environment, guard));
        this.snapshots = atMostOnce.apply(new SnapshotServlet(environment, guard, uploads));
        this.uploads = atMostOnce.apply(new UploadServlet(environment, guard, uploads));
        this.responses = new MemberEndpoints(environment, registry);
        this.errors = new LogLimiter(environment.scheduler()::nanoTime);
    }

    /**
     * Mounts the servlets.
     *
     * @param context at the root of its server, because peers expect {@code /raft} there. The server's idle timeout
     *     must be longer than the configured stream timeout, or the server cuts streams. Filters before the servlets
     *     must support asynchronous requests, and must not wrap the request or the response
     */
    public void addTo(ServletContextHandler context) {
        mount(context, pipeline, Protocol.PIPELINE_PATH);
        mount(context, streams, Protocol.STREAM_PATH + "/*");
        mount(context, snapshots, Protocol.SNAPSHOT_PATH);
        mount(context, uploads, Protocol.UPLOADS_PATH + "/*");
        mount(context, new GetServlet(guard, responses::probing), Protocol.PROBING_PATH);
        mount(context, new GetServlet(guard, responses::version), Protocol.VERSION_PATH);
        mount(context, new GetServlet(guard, responses::members), Protocol.MEMBERS_PATH);
        mount(context, new GetServlet(guard, responses::downgradeEnabled), Protocol.DOWNGRADE_ENABLED_PATH);
    }

    private void mount(ServletContextHandler context, HttpServlet servlet, String path) {
        ServletHolder holder = new ServletHolder(new ErrorGuard(servlet, errors));
        holder.setAsyncSupported(true);
        context.addServlet(holder, path);
    }
}
