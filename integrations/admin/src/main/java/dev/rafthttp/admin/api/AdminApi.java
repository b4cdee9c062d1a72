package dev.rafthttp.admin.api;

import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Version;
import dev.rafthttp.admin.events.EventsApi;
import dev.rafthttp.admin.extension.Endpoints;
import dev.rafthttp.admin.extension.MemberDirectory;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.admin.http.Health;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.MetricsServer;
import dev.rafthttp.admin.http.ReaderLimit;
import dev.rafthttp.admin.http.SnapshotRateApi;
import dev.rafthttp.admin.metrics.MetricsApi;
import dev.rafthttp.admin.raft.RaftReporter;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.transport.JettyRaftTransport;
import io.prometheus.metrics.model.registry.Collector;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;

/** The HTTP API of a sidecar, a relay or an embedded transport. Calls that start or close it must not overlap. */
public final class AdminApi implements AutoCloseable {
    private final Instruments instruments;
    private final Subject subject;
    private final EventsApi events;
    private final Endpoints extension;
    private final MetricsApi metrics;
    private final Health health;
    private final SystemScheduler reports = new SystemScheduler("rafthttp-raft-reporter");
    private final ApiServer server;
    private final Optional<MetricsServer> metricsServer;
    private volatile boolean isDetached;

    /** What the API exposes. Implementations must be thread-safe. */
    public interface Subject extends MemberDirectory {
        /**
         * Returns the response body for {@code GET /v1/status}.
         *
         * @param rejected the number of rejected API requests, by HTTP status
         * @param tls the state of the peer TLS files and of the API's certificate
         */
        Object status(Map<Integer, Long> rejected, List<TlsStatus> tls);

        /** Returns the state of each transport's TLS files. */
        List<TlsStatus> peerTls();

        /** Returns the metrics to export in addition to those of the {@link Instruments}. */
        List<Collector> metrics();

        /**
         * Returns the executors that process messages, keyed by description, so that the health check can monitor them.
         * Must not block.
         */
        Map<String, Executor> threads();

        /** Returns the problems that the Raft node has reported. */
        default ProblemTable.Report nodeProblems() {
            return ProblemTable.Report.NONE;
        }

        /** Returns the reason why the service is not ready, if any, other than a shutdown or a stopped member. */
        default Optional<String> notReady() {
            return Optional.empty();
        }

        /** Returns the transport whose snapshot rate limit can be changed through the API, if any. */
        default Optional<JettyRaftTransport> snapshotSender() {
            return Optional.empty();
        }
    }

    /**
     * Creates the server without binding it.
     *
     * @param version the etcd version to advertise
     * @param endpoints handles the paths that are specific to the sidecar or relay
     */
    public AdminApi(
            ApiSettings settings,
            Instruments instruments,
            Subject subject,
            ServerVersion version,
            Handler endpoints,
            FallbackPool threads) {
        this.instruments = instruments;
        this.subject = subject;
        events = new EventsApi(instruments.events());
        extension = instruments.extension().endpoints();
        List<Collector> collectors = new ArrayList<>(subject.metrics());
        collectors.addAll(extension.metrics());
        metrics = new MetricsApi(
                instruments.metrics(),
                instruments.raft(),
                collectors,
                () -> server().rejectedRequests(),
                settings.host() == ApiHost.PROGRAM);
        health = new Health(subject::threads);
        Handler all =
                new ReaderLimit(ApiSettings.MAX_READERS, new Router(version, endpoints), Tap.PATH, EventsApi.PATH);
        server = new ApiServer(settings, all, settings.maxConnections(), threads);
        metricsServer = settings.metricsUrls().isEmpty()
                ? Optional.empty()
                : Optional.of(new MetricsServer(settings.metricsUrls(), this::handleMonitoring));
    }

    /** Handles the paths that the metrics port serves too. Returns false for any other path. */
    private boolean handleMonitoring(Request request, Response response, Callback callback) throws IOException {
        switch (Request.getPathInContext(request)) {
            case MetricsApi.PATH -> metrics.handle(request, response, callback);
            case Health.PATH -> health.handle(request, response, callback);
            case "/readyz" -> health.handleReady(request, response, callback, notReady());
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Omits the cause of a stop, which may quote the application's data, because {@code /readyz} needs no token. */
    private Optional<String> notReady() {
        return subject.nodeProblems()
                .stopCause()
                .map(cause -> "the member has stopped; its status has the cause")
                .or(subject::notReady);
    }

    private void handleStatus(Request request, Response response, Callback callback) {
        Object status = subject.status(server.rejectedRequests(), tls());
        // Check afterward, because the transport may have begun to close meanwhile.
        if (isDetached) {
            Json.error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "shutting down");
        } else {
            Json.get(request, response, callback, status);
        }
    }

    private List<TlsStatus> tls() {
        return Stream.concat(subject.peerTls().stream(), Stream.of(server.tlsStatus()))
                .toList();
    }

    /**
     * Binds the listen addresses. Requests are not served until {@link #start} is called.
     *
     * @throws dev.rafthttp.admin.http.CannotListenException if an address cannot be bound
     */
    public void bind() {
        server.bind();
        metricsServer.ifPresent(MetricsServer::bind);
    }

    public ApiServer server() {
        return server;
    }

    /** Starts serving requests. */
    public void start() {
        health.start();
        long interval = RaftReporter.POLL_INTERVAL.toNanos();
        reports.repeat(this::report, interval, interval);
        server.start();
        // The server loads its certificate when it starts.
        instruments.metrics().addCertificates(() -> server.tlsStatus().expiry());
        metricsServer.ifPresent(MetricsServer::start);
    }

    private void report() {
        Map<MemberId, String> names = subject.names();
        instruments.reporter().poll(member -> names.getOrDefault(member, member.toString()));
    }

    /** Marks the service as not ready and emits the {@code draining} event. */
    public void drain(Duration grace) {
        health.drain();
        instruments.events().draining(grace);
    }

    /**
     * Stops health checks, event streams, the status and the extension. Call this before closing a transport, so that
     * the end of its streams is not published as an outage.
     */
    public void detach() {
        isDetached = true;
        health.close();
        reports.close();
        events.close();
        extension.close();
    }

    /** Completes open responses and stops the server. */
    @Override
    public void close() {
        detach();
        instruments.tap().close();
        metricsServer.ifPresent(MetricsServer::close);
        server.close();
    }

    private record Versions(String etcdserver, String etcdcluster, String rafthttp, Optional<String> commit) {}

    private final class Router extends Handler.Wrapper {
        private final Versions versions;

        Router(ServerVersion version, Handler endpoints) {
            super(endpoints);
            Version build = Version.current();
            versions = new Versions(
                    version.toString(), ServerVersion.MIN_CLUSTER.toString(), build.number(), build.commit());
        }

        @Override
        public boolean handle(Request request, Response response, Callback callback) throws Exception {
            switch (Request.getPathInContext(request)) {
                case "/v1/status" -> handleStatus(request, response, callback);
                case "/v1/groups" ->
                    Json.get(
                            request,
                            response,
                            callback,
                            Map.of("groups", instruments.raft().groups()));
                case EventsApi.PATH -> events.handle(request, response, callback);
                case Tap.PATH -> instruments.tap().handle(request, response, callback);
                case "/version" -> Json.get(request, response, callback, versions);
                case SnapshotRateApi.PATH -> {
                    Optional<JettyRaftTransport> sender = subject.snapshotSender();
                    sender.ifPresent(transport -> SnapshotRateApi.handle(transport, request, response, callback));
                    return sender.isPresent();
                }
                default -> {
                    return handleMonitoring(request, response, callback)
                            || extension.handle(request, response, callback, subject)
                            || super.handle(request, response, callback);
                }
            }
            return true;
        }

        /** Always reports this handler as blocking, because some requests write files or close connections. */
        @Override
        public InvocationType getInvocationType() {
            return InvocationType.BLOCKING;
        }
    }
}
