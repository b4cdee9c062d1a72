package dev.rafthttp.internal.server;

import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.ClientTrust;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.snapshot.receive.Uploads;
import dev.rafthttp.internal.tls.TlsReloader;
import jakarta.servlet.http.HttpServlet;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.ee11.servlet.ServletHolder;

/**
 * The servlets for all peer endpoints: {@code /raft}, {@code /raft/stream/…}, {@code /raft/snapshot} and {@code
 * /raft/probing}, plus etcd's {@code /version}, {@code /members} and {@code /downgrade/enabled}.
 *
 * <p>Idle servlets hold no threads or timers and need not be closed. Streams are closed with their peer or with the
 * server.
 */
public final class RaftServlets {
    private final Admission admission;
    private final Rejections rejections;
    private final HttpServlet pipeline;
    private final HttpServlet streams;
    private final HttpServlet snapshots;
    private final HttpServlet uploads;
    private final MemberEndpoints endpoints;
    private final RateLimitedLogger errors;
    private final AtomicBoolean hasLoggedFilters = new AtomicBoolean();

    /**
     * @param environment the services shared by all peers
     * @param registry the peers whose streams and posts are accepted
     * @param uploads started and closed by the caller; empty to reject snapshots with data
     * @param tls the files used to verify client certificates; empty without TLS
     */
    public RaftServlets(
            PeerEnvironment environment, PeerRegistry registry, Optional<Uploads> uploads, Optional<TlsReloader> tls) {
        TransportConfig config = environment.config();
        var certificates = new CertificateGuard(config, registry, ClientTrust.of(config, tls));
        this.admission = new Admission(environment, registry, certificates);
        this.rejections = new Rejections(environment, registry);
        this.pipeline = new PipelineServlet(environment, admission, rejections);
        this.streams = new StreamServlet(environment, admission, rejections, certificates);
        this.snapshots = new SnapshotServlet(environment, admission, rejections, uploads);
        this.uploads = new UploadServlet(environment, admission, rejections, uploads);
        this.endpoints = new MemberEndpoints(environment, registry);
        this.errors = new RateLimitedLogger(ErrorGuard.class, environment.scheduler()::nanoTime);
    }

    /**
     * Returns a context with only these servlets, which leaves all other paths to the server's error handler. Jetty's
     * default servlet must not serve them: it inherits {@code doTrace}, which blocks until the client reads.
     */
    public ServletContextHandler newContext() {
        ServletContextHandler context = new ServletContextHandler("/");
        context.getServletHandler().setEnsureDefaultServlet(false);
        addRaftPathsTo(context);
        addEtcdPathsTo(context);
        return context;
    }

    /**
     * Mounts the servlets for {@code /raft} and the paths below it.
     *
     * @param context a context at the root path, where peers expect {@code /raft}. The server's idle timeout must
     *     exceed the stream timeout. Filters must support asynchronous requests
     */
    public void addRaftPathsTo(ServletContextHandler context) {
        mount(context, pipeline, Protocol.PIPELINE_PATH);
        mount(context, streams, Protocol.STREAM_PATH + "/*");
        mount(context, snapshots, Protocol.SNAPSHOT_PATH);
        mount(context, uploads, Protocol.UPLOADS_PATH + "/*");
        mount(context, get(endpoints::probing), Protocol.PROBING_PATH);
    }

    /** Mounts the servlets for the other paths that etcd members request. */
    public void addEtcdPathsTo(ServletContextHandler context) {
        mount(context, get(endpoints::version), Protocol.VERSION_PATH);
        mount(context, get(endpoints::members), Protocol.MEMBERS_PATH);
        mount(context, get(endpoints::downgradeEnabled), Protocol.DOWNGRADE_ENABLED_PATH);
    }

    private HttpServlet get(GetServlet.Responder responder) {
        return new GetServlet(admission, rejections, responder);
    }

    private void mount(ServletContextHandler context, HttpServlet servlet, String path) {
        ServletHolder holder = new ServletHolder(new ErrorGuard(servlet, errors, hasLoggedFilters));
        holder.setAsyncSupported(true);
        context.addServlet(holder, path);
    }
}
