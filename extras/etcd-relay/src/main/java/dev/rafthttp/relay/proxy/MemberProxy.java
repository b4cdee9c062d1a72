package dev.rafthttp.relay.proxy;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.Checksums;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.internal.client.PeerManager;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.forwarding.Forwarder;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.relay.traffic.Traffic;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Represents one member to the other members. A single frontend passes Raft traffic to a transport, and all other
 * requests to a forwarder. The proxy is modified only by {@link MemberProxies}, under that object's lock. Any thread
 * may send messages.
 */
public final class MemberProxy implements Couplings.Proxy, AutoCloseable {
    private final Topology topology;
    private final PeerPaths paths;
    private final Couplings couplings;
    private final MessageForwarder messages;
    private final JettyRaftTransport transport;
    private final TransportInternals internals;
    private final Frontend frontend;
    private final Forwarder forwarder;
    private final MemberGuard guard;

    /** The members that were added as peers. */
    private final Set<MemberId> peers = new HashSet<>();

    private boolean started;
    private volatile RelayMember member;

    /**
     * @param member the proxied member
     * @param messages receives inbound messages
     * @param snapshots stores inbound snapshots
     * @param isOwn tests whether an incarnation belongs to one of this relay's transports
     * @param couplings controls when streams open and close
     * @param events notified of rejected requests and finished snapshots
     * @param threads the threads shared by all member proxies
     * @param relay this relay's pseudonym in the {@code Via} header
     * @param wrapper decorates the frontend's handler
     */
    MemberProxy(
            RelayMember member,
            Topology topology,
            Traffic traffic,
            MessageForwarder messages,
            StagingDirectory snapshots,
            Predicate<Incarnation> isOwn,
            Couplings couplings,
            RelayEvents events,
            RelayThreads threads,
            String relay,
            Duration grace,
            TransportSettings settings,
            UnaryOperator<Handler> wrapper) {
        this.member = member;
        this.topology = topology;
        this.couplings = couplings;
        this.messages = messages;
        this.paths = topology.isLocal(member.id()) ? topology.paths().withUploads() : topology.paths();
        JettyRaftTransport.Builder builder = builder(member, topology, grace, settings)
                .executor(threads.pool())
                .scheduler(threads.timer());
        Couplings.ProxyHooks hooks = couplings.of(member.id());
        builder.listener(hooks);
        traffic.streamsOf(member.id()).forEach(builder::listener);
        builder.listener(events.snapshotsOf(member.id()));
        this.transport = (JettyRaftTransport)
                TransportInternals.Builder.of(builder).buildFor(messages, snapshots, hooks, HttpConnections.DEFAULT);
        this.internals = TransportInternals.of(transport);
        internals.peers().replaceNode(messages);

        this.guard = new MemberGuard(member.id(), topology, paths);
        this.forwarder = new Forwarder(
                member.id(),
                () -> this.member.nextHop(),
                !topology.isDirect(member.id()),
                paths,
                guard::isFromMember,
                settings.access().unauthenticatedConnections(),
                threads,
                relay,
                internals.runtime().tls(),
                topology.forwardProxyTo(member.id()));
        Handler routed = new Router(paths, internals.servlets().newContext(), forwarder);
        Handler guarded = new LoopGuard(relay, isOwn, member.id(), routed);
        Handler watched = new RejectionReporter(
                member.id(), paths, traffic, events, sender -> markAlive(sender, traffic), guarded);
        // The guard comes first, because the wrapper discloses the uplinks.
        guard.setHandler(wrapper.apply(watched));
        this.frontend = new Frontend(
                threads,
                internals.memberAddresses(),
                guard,
                grace,
                internals.runtime().tls().filter(files -> !topology.areListenersPlain()),
                settings.access());
    }

    /**
     * Marks a directly connected sender as alive. A request through an uplink proves only that the sender's relay is
     * running.
     */
    private void markAlive(MemberId sender, Traffic traffic) {
        if (topology.isDirect(sender)) {
            traffic.raft().markAlive(sender);
        }
    }

    /** Routes Raft traffic to the transport, and all other requests to the forwarder. */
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
            Request.Handler handler = paths.routeOf(request).kind().isRaftTraffic() ? transport : others;
            return handler.handle(request, response, callback);
        }
    }

    private static JettyRaftTransport.Builder builder(
            RelayMember member, Topology topology, Duration grace, TransportSettings settings) {
        JettyRaftTransport.Builder config = settings.builder(member.id(), topology.cluster())
                .advertisedUrls(member.frontends())
                // Do not accept unknown senders as remotes. Only a membership change may add a route.
                .remotePolicy(RemotePolicy.DENY_ALL)
                .unknownTypes(true)
                // The frontend enforces the other limits.
                .accessLimits(AccessLimits.DEFAULT.withBodyBytesPerSecond(
                        settings.access().bodyBytesPerSecond()))
                .closeTimeout(grace);
        if (!topology.isLocal(member.id())) {
            // The configured snapshot rate and timeout apply only to uplinks. This transport posts directly to a
            // member, so it needs a long timeout in case the member's fsync is slow.
            config.snapshotRate(0).snapshotTimeout(Forwarder.IDLE_TIMEOUT);
            // Only uplinks can have checksums, because members use etcd's dialect.
            config.checksums(Checksums.AUTO);
        }
        topology.tls().ifPresent(topology.areListenersPlain() ? config::dialTls : config::tls);
        topology.forwardProxyFrom(member.id()).ifPresent(config::forwardProxy);
        return config;
    }

    public RelayMember member() {
        return member;
    }

    /** Binds the frontend's ports, but does not start handling requests. */
    void bind() {
        listen(member);
    }

    private void listen(RelayMember proxied) {
        List<URI> urls = topology.listens(proxied);
        frontend.listen(urls);
        if (topology.expectsRemoteClients(proxied.id())) {
            manager().checkListener(urls, urls);
        }
    }

    void start() {
        transport.start();
        frontend.start();
        started = true;
        peers.forEach(other -> couplings.addPeer(member.id(), other));
    }

    /**
     * Applies new frontends and a new next hop.
     *
     * @throws CannotListenException if a frontend cannot be bound, in which case nothing changes
     */
    void update(RelayMember changed) {
        listen(changed);
        boolean hasMoved = !changed.nextHop().equals(member.nextHop());
        member = changed;
        if (hasMoved) {
            forwarder.abortAll();
        }
    }

    /** Adds a member as a peer, or updates its URL. */
    void putPeer(RelayMember other) {
        guard.put(other);
        if (topology.arePeers(member.id(), other.id())) {
            List<URI> urls = List.of(other.nextHop());
            if (peers.add(other.id())) {
                transport.addPeer(other.id(), urls, topology.dialect(other.id()));
                // Dialing would fail before the transport is running, so in that case start() adds the links later.
                if (started) {
                    couplings.addPeer(member.id(), other.id());
                }
            } else {
                transport.updatePeer(other.id(), urls);
            }
        }
    }

    void removePeer(MemberId other) {
        guard.remove(other);
        peers.remove(other);
        transport.removePeer(other);
    }

    /** Sends a message on behalf of the proxied member. The stage completes when the lane has room for it. */
    CompletionStage<Void> send(Message message) {
        return manager().sendWithBackpressure(Envelope.of(message));
    }

    JettyRaftTransport transport() {
        return transport;
    }

    /** Returns the incarnation that the transport sends in its requests. */
    Incarnation incarnation() {
        return internals.runtime().environment().node().incarnation();
    }

    PeerManager manager() {
        return internals.peers();
    }

    @Override
    public boolean dial(MemberId peer, StreamType type) {
        return manager().dial(peer, type);
    }

    @Override
    public void closeStream(MemberId peer, StreamType type, Direction direction, Throwable cause) {
        manager().closeStream(peer, type, direction, cause);
    }

    @Override
    public void startIncarnation() {
        manager().replaceNode(messages);
    }

    /** Returns the threads that forward this proxy's traffic, by name. */
    Map<String, Executor> threads() {
        Map<String, Executor> threads = transport.threads();
        threads.putAll(frontend.selectors());
        return threads;
    }

    public TransportStatus status() {
        return transport.status();
    }

    /** Returns the etcd version that the member announced, or empty before its first stream. */
    public Optional<ServerVersion> version() {
        return couplings.versionOf(member.id());
    }

    /** Returns the number of connections that were closed for exceeding a limit, grouped by reason. */
    public Map<String, Long> rejectedPeerConnections() {
        return frontend.rejectedPeerConnections();
    }

    /** Returns the number of error responses (400 and above) for each status code. */
    public Map<Integer, Long> rejectedPeerRequests() {
        return frontend.rejectedPeerRequests();
    }

    @Override
    public void close() {
        // Abort the streams. After a graceful close, the other relay would keep the coupled streams open while it waits
        // for a replacement.
        PeerException cause = PeerException.canceled("the proxy for member " + member.id() + " is closing");
        for (MemberId peer : peers) {
            for (StreamType type : StreamType.values()) {
                closeStream(peer, type, Direction.OUTBOUND, cause);
            }
        }
        transport.close();
        // A reader that redialed at once may be waiting for a proxy that has closed too.
        couplings.rejectReadersOf(member.id(), cause);
        frontend.close();
    }
}
