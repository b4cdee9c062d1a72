package dev.rafthttp.nemesis;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.admin.api.AdminApi;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.LoopbackUrls;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.extension.Extension;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.ServiceThreads;
import dev.rafthttp.admin.json.PeerDocument;
import dev.rafthttp.admin.raft.RaftStatus;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.nemesis.run.Nemesis;
import dev.rafthttp.nemesis.run.Verdict;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.NodePeer;
import io.prometheus.metrics.model.registry.Collector;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IO;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sidecars of a whole cluster in one process, on free loopback ports. They share one tap, set of fault rules,
 * safety checker and nemesis, and a further port shows their combined status. Must be started once and closed by the
 * same thread.
 */
public final class TestCluster implements AutoCloseable {
    /** {@code DELETE} responds with the {@linkplain #finish verdict}, and then stops the cluster. */
    public static final String PATH = "/v1/cluster";

    private static final Logger LOG = LoggerFactory.getLogger(TestCluster.class);

    /** The nodes are gone by the time that the cluster is closed, so nothing is worth waiting for. */
    private static final Duration GRACE = Duration.ofMillis(500);

    private final Description description;
    private final Map<MemberId, String> names;
    private final Runnable onStop;
    private final Instruments instruments;
    private final FaultTesting testing;
    private final ClusterInterceptor interceptor;
    private final AdminApi api;
    private final Path directory;

    /** In the order of the members. Complete before the API starts. */
    private final List<Sidecar> sidecars = new ArrayList<>();

    /**
     * What a test needs to use the cluster.
     *
     * @param url the HTTP API and dashboard of the whole cluster
     * @param directory the temporary directory, which remains only if the process is killed
     */
    public record Description(ClusterId cluster, URI url, List<Member> members, String directory) {}

    /** A member, whose node connects to {@code sessionUrl}. */
    public record Member(String name, MemberId id, URI peerUrl, URI sessionUrl) {}

    private record Status(
            ClusterId cluster,
            String form,
            String run,
            List<Problem> problems,
            RaftStatus raft,
            long dropped,
            List<MemberStatus> members) {}

    private record MemberStatus(MemberId id, String name, boolean attached, List<PeerDocument> peers) {}

    /**
     * @param names the members in order, with their names
     * @param onStop called when a client has asked the cluster to stop; must not block
     * @throws CannotRunException if no temporary directory can be created
     */
    public TestCluster(ClusterId cluster, Map<MemberId, String> names, Runnable onStop) {
        this(cluster, names, onStop, any -> {});
    }

    /** @param observer called for every message; must not block */
    public TestCluster(ClusterId cluster, Map<MemberId, String> names, Runnable onStop, Consumer<Message> observer) {
        Instruments shared = Instruments.of(Optional.empty());
        testing = new FaultTesting(shared, true, true, observer);
        interceptor = new ClusterInterceptor(testing);
        instruments = shared.with(new Extension(Optional.of(interceptor), interceptor, testing));
        this.names = Map.copyOf(names);
        this.onStop = onStop;
        Iterator<URI> free = LoopbackUrls.free(2 * names.size() + 1).iterator();
        List<Member> members = new ArrayList<>();
        names.forEach((id, name) -> members.add(new Member(name, id, free.next(), free.next())));
        try {
            directory = Files.createTempDirectory("rafthttp-test-cluster-");
        } catch (IOException e) {
            throw new CannotRunException("cannot create a temporary directory: " + Failures.brief(e), e);
        }
        description = new Description(
                cluster,
                free.next(),
                List.copyOf(members),
                directory.toAbsolutePath().toString());
        api = new AdminApi(
                ApiSettings.plain(description.url),
                instruments,
                new Subject(),
                ServerVersion.DEFAULT,
                new StopHandler(),
                ServiceThreads.named("api"));
    }

    /**
     * Starts all sidecars.
     *
     * @throws CannotRunException if a port cannot be bound
     */
    public void start() {
        testing.nemesis().enableHistory(names.keySet(), interceptor::deliver);
        for (Member member : description.members) {
            Sidecar sidecar = new Sidecar(optionsOf(member), instruments);
            sidecars.add(sidecar);
            sidecar.start();
        }
        api.start();
    }

    private SidecarOptions optionsOf(Member member) {
        List<NodePeer> peers = description.members.stream()
                .filter(other -> !other.equals(member))
                .map(other -> new NodePeer(other.id, List.of(other.peerUrl), Dialect.PUSH))
                .toList();
        List<URI> urls = List.of(member.peerUrl);
        return new SidecarOptions(
                new SidecarOptions.Cluster(
                        description.cluster,
                        new SidecarOptions.Self(member.id, urls, urls),
                        peers,
                        names,
                        Dialect.PUSH,
                        ServerVersion.DEFAULT),
                TransportSettings.DEFAULT.with(builder -> builder.remotePolicy(RemotePolicy.ALLOW_ALL)),
                ApiSettings.plain(member.sessionUrl),
                directory.resolve(member.id.toString()),
                Storage.NO_QUOTA,
                GRACE);
    }

    public Description description() {
        return description;
    }

    /** Returns the fault injector, the checker and the nemesis that the sidecars share. */
    public FaultTesting testing() {
        return testing;
    }

    /** See {@link Nemesis#finish}. Thread-safe. */
    public Verdict finish() {
        return testing.nemesis().finish(names);
    }

    @Override
    public void close() {
        api.close();
        sidecars.forEach(Sidecar::kill);
        if (!IO.delete(directory)) {
            LOG.warn("cannot delete {}", directory);
        }
    }

    private final class StopHandler extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            if (!Request.getPathInContext(request).equals(PATH)) {
                return false;
            }
            if (Json.isAllowed(request, response, callback, "DELETE")) {
                Json.respond(response, Callback.from(callback, onStop), HttpStatus.OK_200, finish());
            }
            return true;
        }
    }

    private final class Subject implements AdminApi.Subject {
        @Override
        public Object status(Map<Integer, Long> rejected, List<TlsStatus> tls) {
            Function<MemberId, String> nameOf = id -> names.getOrDefault(id, id.toString());
            RaftStatus raft = instruments.raft().status(nameOf);
            List<TransportStatus> transports =
                    sidecars.stream().map(Sidecar::transportStatus).toList();
            List<MemberStatus> members = new ArrayList<>();
            for (int i = 0; i < sidecars.size(); i++) {
                Member member = description.members.get(i);
                List<PeerDocument> peers = transports.get(i).peers().stream()
                        .map(peer -> PeerDocument.of(peer, Optional.ofNullable(names.get(peer.id()))))
                        .toList();
                members.add(
                        new MemberStatus(member.id, member.name, sidecars.get(i).isAttached(), peers));
            }
            Diagnosis diagnosis = new Diagnosis(nameOf);
            testing.addTo(diagnosis);
            return new Status(
                    description.cluster,
                    "test-cluster",
                    instruments.events().run(),
                    diagnosis.problems(raft, transports),
                    raft,
                    sidecars.stream().mapToLong(Sidecar::droppedMessages).sum(),
                    members);
        }

        @Override
        public Map<MemberId, String> names() {
            return names;
        }

        @Override
        public Optional<MemberId> named(String name) {
            return description.members.stream()
                    .filter(member -> member.name.equals(name))
                    .map(Member::id)
                    .findAny();
        }

        @Override
        public List<TlsStatus> peerTls() {
            return List.of();
        }

        @Override
        public List<Collector> metrics() {
            return List.of();
        }

        /** Each sidecar checks its own threads. */
        @Override
        public Map<String, Executor> threads() {
            return Map.of();
        }
    }
}
