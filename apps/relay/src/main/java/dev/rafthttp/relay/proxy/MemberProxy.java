package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.protocol.ClusterCheck;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.server.connector.CertifiedPosts;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.faults.PostFaults;
import dev.rafthttp.relay.forwarding.Forwarder;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.forwarding.PostInspector;
import dev.rafthttp.relay.forwarding.Uplink;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.relay.traffic.Traffic;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.relay.StreamControl;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.ReceiveBudget;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Acts as one member towards the others: a transport for streams and uploads and a forwarder for all other requests, behind one
 * frontend. Changed by {@link MemberProxies} only, under its lock; messages are sent from any thread.
 */
public final class MemberProxy implements AutoCloseable {
    private final Topology topology;
    private final PeerPaths paths;
    private final Couplings couplings;
    private final JettyRaftTransport transport;
    private final TransportInternals internals;
    private final Frontend frontend;

    /** The next hops of the members to which it talks. Read by any thread. */
    private final Map<MemberId, URI> met = new ConcurrentHashMap<>();

    private boolean started;
    private volatile RelayMember member;

    /**
     * How snapshots cross uplinks.
     *
     * @param uplink takes the local member's snapshots; empty unless the member is behind an uplink
     * @param receiver takes the uploads of other relays; empty unless the member is the local one
     * @param isOwnInstance whether an ID is that of one of this relay's transports
     */
    record Snapshots(Optional<Uplink> uplink, Optional<SnapshotReceiver> receiver, Predicate<String> isOwnInstance) {}

    /**
     * @param member the member that it proxies
     * @param callback takes the messages that its streams bring
     * @param faults made in what is posted to it
     * @param couplings decide when its streams open and close
     * @param events are told what its frontend refuses, and of its snapshots
     * @param threads shared by all member proxies
     * @param relay the name of this run, for its own requests
     * @param received shared by all member proxies
     */
    MemberProxy(
            RelayMember member,
            Topology topology,
            Traffic traffic,
            RaftCallback callback,
            PostFaults faults,
            Snapshots snapshots,
            Couplings couplings,
            RelayEvents events,
            RelayThreads threads,
            String relay,
            Duration grace,
            TransportSettings settings,
            ReceiveBudget received) {
        this.member = member;
        this.topology = topology;
        this.couplings = couplings;
        this.paths = snapshots.receiver().isPresent() ? topology.paths().withUploads() : topology.paths();
        JettyRaftTransport.Builder builder = builder(member, topology, grace, settings)
                .executor(threads.pool())
                .scheduler(threads.timer())
                .coupler(couplings.of(member.id()))
                .receiveBudget(received);
        snapshots.receiver().ifPresent(builder::snapshots);
        traffic.streamsOf(member.id()).forEach(builder::listener);
        this.transport = builder.listener(events.snapshotsOf(member.id())).build(callback);
        this.internals = TransportInternals.of(transport);
        ServletContextHandler servlets = new ServletContextHandler("/");
        internals.servlets().addStreamsTo(servlets);
        internals.servlets().addUploadsTo(servlets);

        Handler forwarder = new Forwarder(
                member.id(),
                () -> this.member.nextHop(),
                paths,
                () -> new ClusterCheck(
                        topology.cluster(),
                        ServerVersion.MIN_CLUSTER,
                        version().orElse(ServerVersion.DEFAULT)),
                settings.access().unauthenticated(),
                threads,
                relay,
                new PostInspector(
                        topology.cluster(), member.id(), callback::isIdRemoved, traffic, settings, internals.runtime().environment().received(), faults),
                internals.registry(),
                snapshots.uplink(),
                internals.runtime().tls(),
                topology.forwardProxyTo(member.id()));
        Handler routed = new Router(paths, servlets, certified(forwarder));
        Handler guarded = new LoopGuard(relay, snapshots.isOwnInstance(), member.id(), routed);
        Handler watched = new RefusalWatch(
                member.id(), paths, traffic::isKnown, events, sender -> heard(sender, traffic), guarded);
        this.frontend = new Frontend(
                threads,
                this::mayBeMember,
                watched,
                grace,
                internals.runtime().tls().filter(files -> !topology.areListenersPlain()),
                settings.access());
    }

    /** A request in the name of a member behind an uplink only shows that its relay runs. */
    private void heard(MemberId sender, Traffic traffic) {
        if (topology.isDirect(sender)) {
            traffic.raft().heard(sender);
        }
    }

    private boolean mayBeMember(Request request) {
        return switch (paths.routeOf(request).kind()) {
            case STREAM, MESSAGE, SNAPSHOT, UPLOAD ->
                Refusal.isFromMember(topology.cluster(), request.getHeaders()::get);
            case PEER_API -> true;
            case EXTRA, REFUSED -> false;
        };
    }

    /** Gives streams and uploads to the transport, and all other requests to the forwarder. */
    private static final class Router extends Handler.Sequence {
        private final PeerPaths paths;
        private final Handler transport;
        private final Handler others;

        Router(PeerPaths paths, Handler transport, Handler others) {
            super(transport, others);
            this.paths = paths;
            this.transport = transport;
            this.others = others;
        }

        @Override
        public boolean handle(Request request, Response response, Callback callback) throws Exception {
            Request.Handler handler = switch (paths.routeOf(request).kind()) {
                case STREAM, UPLOAD -> transport;
                case MESSAGE, SNAPSHOT, PEER_API, EXTRA, REFUSED -> others;
            };
            return handler.handle(request, response, callback);
        }
    }

    /** The configuration of the transport that proxies a member. */
    private static JettyRaftTransport.Builder builder(RelayMember member, Topology topology, Duration grace, TransportSettings settings) {
        JettyRaftTransport.Builder config = settings.builder(member.id(), topology.cluster())
                .peerUrls(member.frontends())
                .unknownTypes(true)
                .closeTimeout(grace);
        if (!topology.isLocal(member.id())) {
            // The options are for uplinks. This transport posts finished uploads to the local member, whose sync may
            // take long.
            config.snapshotRate(0).snapshotTimeout(Forwarder.IDLE_TIMEOUT);
        }
        topology.tls().ifPresent(topology.areListenersPlain() ? config::dialTls : config::tls);
        topology.forwardProxyFrom(member.id()).ifPresent(config::forwardProxy);
        return config;
    }

    /** Puts a check of the senders' certificates before posts, if senders must have one. */
    private Handler certified(Handler posts) {
        return topology.tls()
                .filter(PeerTls::clientCertAuth)
                .map(PeerTls::binding)
                .filter(binding -> !binding.templates().isEmpty())
                .<Handler>map(binding ->
                        new CertifiedPosts(topology.cluster(), binding, this::urlsOf, this::impersonated, posts))
                .orElse(posts);
    }

    private List<URI> urlsOf(MemberId other) {
        URI nextHop = met.get(other);
        return nextHop == null ? List.of() : List.of(nextHop);
    }

    private void impersonated(MemberId other) {
        internals.registry().find(other).ifPresent(Peer::impersonated);
    }

    public RelayMember member() {
        return member;
    }

    /** Takes the ports it listens at, and handles no request yet. */
    void bind() {
        frontend.listen(topology.listens(member));
    }

    void start() {
        transport.start();
        frontend.start();
        started = true;
        met.keySet().forEach(other -> couplings.met(member.id(), other));
    }

    /**
     * Moves to other frontends and another next hop.
     *
     * @throws CannotListenException if a frontend cannot be bound; nothing has changed then
     */
    void update(RelayMember changed) {
        frontend.listen(topology.listens(changed));
        member = changed;
    }

    /** Talks to another member, from now on or at another URL. */
    void meet(RelayMember other) {
        if (topology.arePeers(member.id(), other.id())) {
            List<URI> urls = List.of(other.nextHop());
            if (met.put(other.id(), other.nextHop()) == null) {
                transport.addPeer(other.id(), urls, topology.dialect(other.id()));
                // A dial before the transport has started would fail.
                if (started) {
                    couplings.met(member.id(), other.id());
                }
            } else {
                transport.updatePeer(other.id(), urls);
            }
        }
    }

    /** No longer talks to another member. */
    void forget(MemberId other) {
        met.remove(other);
        transport.removePeer(other);
    }

    /** Sends a message of the member that it proxies. The stage waits for capacity in the lane. */
    CompletionStage<Void> send(Message message) {
        return transport.streams().sendWithBackpressure(message);
    }

    /** Sends the snapshots of the member that it proxies. */
    RaftTransport transport() {
        return transport;
    }

    /** The ID that the requests of its transport carry. */
    String instance() {
        return internals.registry().instance().toString();
    }

    /** Opens and closes its streams, each together with its other half. */
    StreamControl streams() {
        return transport.streams();
    }

    /** The threads for which its traffic waits, by a description. */
    Map<String, Executor> threads() {
        Map<String, Executor> threads = transport.threads();
        threads.putAll(frontend.selectors());
        return threads;
    }

    public TransportStatus status() {
        return transport.status();
    }

    /** The etcd version that the member has announced, and that this member proxy announces; empty before its first stream. */
    public Optional<ServerVersion> version() {
        return couplings.versionOf(member.id());
    }

    /** How many connections to it were closed because of limits, by reason. */
    public Map<String, Long> refusedConnections() {
        return frontend.refusedConnections();
    }

    /** How many responses had a status of 400 or above, by status. */
    public Map<Integer, Long> refusedRequests() {
        return frontend.refusedRequests();
    }

    @Override
    public void close() {
        transport.close();
        frontend.close();
    }

    @Override
    public String toString() {
        return "proxy of " + member + ", " + transport;
    }
}
