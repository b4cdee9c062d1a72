package dev.rafthttp.relay.proxy;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.tls.CertificateCheck;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.event.Level;

/**
 * Routes the stream events of all member proxies to the {@link Coupling} of their link. For a link from A to B, the
 * source runs from A to B's proxy, and the sink from A's proxy to B. The topology determines who opens them:
 *
 * <pre>
 *   relay       source                    sink
 *   alone       dialed by this relay      requested by B
 *   beside B    offered by A's relay      requested by B
 *   beside A    dialed by this relay      dialed by an {@link UplinkDialer}
 * </pre>
 *
 * <p>Thread-safe.
 */
final class Couplings {

    private final Topology topology;
    private final Function<MemberId, Optional<Proxy>> proxies;
    private final Scheduler scheduler;
    private final RelayEvents events;
    private final TargetListener targets;
    private final MemberOutages outages;
    private final Removals removals;

    private final Map<Link, Coupling> couplings = new ConcurrentHashMap<>();
    private final Map<Link, UplinkDialer> dialers = new ConcurrentHashMap<>();

    /** The directly connected members that have accepted a stream since they were last found to be down. */
    private final Set<MemberId> running = ConcurrentHashMap.newKeySet();

    /** The etcd version that each member announced. The member's proxy announces the same version. */
    private final Map<MemberId, ServerVersion> versions = new ConcurrentHashMap<>();

    /** The operations that a coupling needs from a member's proxy. They follow their namesakes in the peer manager. */
    interface Proxy {
        boolean dial(MemberId peer, StreamType type);

        void closeStream(MemberId peer, StreamType type, Direction direction, Throwable cause);

        /** Closes the inbound streams, and fails the posts and snapshots that are still arriving. */
        void startIncarnation();
    }

    /** Notified when a dial either confirms a member's target or suggests that the target is wrong. Must not block. */
    interface TargetListener {
        /** Called when the target accepts a stream request that is addressed to the member. */
        default void confirmed(MemberId member) {}

        /** Called when the target rejects a stream request because it is addressed to another member or cluster. */
        default void suspected(MemberId member) {}
    }

    /** @param proxies returns a member's proxy, or empty if it has none */
    Couplings(
            Topology topology,
            Function<MemberId, Optional<Proxy>> proxies,
            Scheduler scheduler,
            RelayEvents events,
            TargetListener targets) {
        this.topology = topology;
        this.proxies = proxies;
        this.scheduler = scheduler;
        this.events = events;
        this.targets = targets;
        this.outages = new MemberOutages(topology, scheduler);
        this.removals = new Removals(scheduler, events);
    }

    /** Returns the hooks for a member's proxy. */
    ProxyHooks of(MemberId proxied) {
        return new ProxyHooks(proxied);
    }

    /** Creates the links from a member to a peer. Call once per pair, and again after {@link #forget}. */
    void addPeer(MemberId proxied, MemberId peer) {
        outages.add(peer);
        for (StreamType type : StreamType.values()) {
            Link link = new Link(proxied, peer, type);
            getOrCreate(link);
            if (!topology.isDirect(peer)) {
                UplinkDialer dialer = new UplinkDialer(scheduler, () -> dialSink(link));
                dialers.put(link, dialer);
                dialer.dial();
            }
        }
    }

    /** Discards the links and all other state of a removed member. */
    void forget(MemberId member) {
        versions.remove(member);
        running.remove(member);
        outages.forget(member);
        removals.forget(member);
        couplings.forEach((link, coupling) -> {
            if (link.from().equals(member) || link.to().equals(member)) {
                Optional.ofNullable(dialers.remove(link)).ifPresent(UplinkDialer::stop);
                couplings.remove(link, coupling);
                coupling.remove();
            }
        });
    }

    /** Rejects the stream requests that are waiting at a member's proxy. */
    void rejectReadersOf(MemberId proxied, RaftTransportException cause) {
        couplings.forEach((link, coupling) -> {
            if (link.from().equals(proxied)) {
                coupling.rejectReader(cause);
            }
        });
    }

    /** Returns the etcd version that a member announced, or empty before its first stream. */
    Optional<ServerVersion> versionOf(MemberId member) {
        return Optional.ofNullable(versions.get(member));
    }

    Removals removals() {
        return removals;
    }

    /** Returns whether any link from the member is carrying messages. */
    boolean isAttachedFrom(MemberId member) {
        return couplings.entrySet().stream()
                .anyMatch(each ->
                        each.getKey().from().equals(member) && each.getValue().isAttached());
    }

    boolean isAnyAttached() {
        return couplings.values().stream().anyMatch(Coupling::isAttached);
    }

    private Coupling getOrCreate(Link link) {
        return couplings.computeIfAbsent(link, key -> new Coupling(link, new LinkStreams(link), scheduler, events));
    }

    /**
     * Passes an event to the link's coupling, if there is one. A missing coupling is not created, because it would leak
     * if the member has been removed.
     */
    private void withCoupling(Link link, Consumer<Coupling> event) {
        Optional.ofNullable(couplings.get(link)).ifPresent(event);
    }

    private void withDialer(Link link, Consumer<UplinkDialer> event) {
        Optional.ofNullable(dialers.get(link)).ifPresent(event);
    }

    private void dialSink(Link link) {
        dial(link.from(), link.to(), link.type(), cause -> onSinkClosed(link, cause));
    }

    /** Dials from a member's proxy, or calls {@code notDialed} if either member has been removed. */
    private void dial(MemberId proxied, MemberId peer, StreamType type, Consumer<RaftTransportException> notDialed) {
        if (!proxies.apply(proxied).map(proxy -> proxy.dial(peer, type)).orElse(false)) {
            notDialed.accept(new PeerException(
                    FailureReason.CANNOT_SEND, "no route from member " + proxied + " to member " + peer));
        }
    }

    private void onSinkClosed(Link link, Throwable cause) {
        withCoupling(link, coupling -> coupling.onSinkClosed(cause));
        withDialer(link, dialer -> dialer.redial(cause));
    }

    /**
     * Starts a new incarnation of a member's proxy when the member goes down, so that posts and snapshots that are
     * still arriving do not reach its next process. WIRE: etcd states no incarnation, so an outage is the only
     * evidence.
     */
    private void onNoResponse(MemberId member) {
        if (running.contains(member) && !isAttachedFrom(member) && running.remove(member)) {
            proxies.apply(member).ifPresent(Proxy::startIncarnation);
        }
    }

    /**
     * Redials a member's idle uplinks. Other relays learn the member's new version only from the headers of a new
     * stream request.
     */
    private void onVersionChanged(MemberId member) {
        Throwable cause = PeerException.canceled("version of member " + member + " changed");
        dialers.keySet().stream()
                .filter(link -> link.from().equals(member))
                .forEach(link -> withCoupling(link, coupling -> coupling.closeIdleSink(cause)));
    }

    /**
     * Forwards a removal response from a link's writer to its reader, which is the removed member. If the reader is
     * behind an uplink, the response is sent the next time the reader's relay dials this relay.
     */
    private void forwardRemoval(Link link, RemovedMemberException cause) {
        removals.onRejected(link.to(), cause);
        if (topology.isDirect(link.to())) {
            withCoupling(link, coupling -> coupling.rejectReader(cause));
        } else {
            removals.addNotice(new Link(link.to(), link.from(), link.type()), cause);
        }
    }

    /** The hooks and the stream listener of one proxy's transport. */
    final class ProxyHooks implements RelayHooks, TransportListener {
        private final MemberId proxied;

        ProxyHooks(MemberId proxied) {
            this.proxied = proxied;
        }

        private Link inbound(MemberId peer, StreamType type) {
            return new Link(peer, proxied, type);
        }

        private Link outbound(MemberId peer, StreamType type) {
            return new Link(proxied, peer, type);
        }

        @Override
        public Level outageLevel() {
            // Several proxies have the same peer, so the relay logs each outage itself, once.
            return Level.DEBUG;
        }

        /** All proxies share one certificate, which does not have to identify their members. */
        @Override
        public CertificateCheck clientCertificateCheck(CertificateCheck standard) {
            return certificate -> Optional.empty();
        }

        /** A pending message is in the next hop's queue, and must not hold memory that other streams wait for. */
        @Override
        public boolean chargesPendingMessages() {
            return true;
        }

        @Override
        public boolean isAutoDial() {
            return false;
        }

        @Override
        public Optional<ServerVersion> announcedVersion() {
            return Optional.of(versionOf(proxied).orElse(ServerVersion.DEFAULT));
        }

        @Override
        public boolean intercept(MemberId peer, StreamType type, Direction direction, StreamRequest request) {
            if (topology.isDialed(peer, direction)) {
                request.reject(ErrorResponses.forStream(new PeerException(
                        FailureReason.REJECTED,
                        "cannot accept stream from member " + peer + ": the request uses the wrong dialect")));
            } else if (direction == Direction.OUTBOUND) {
                getOrCreate(outbound(peer, type)).onSinkRequested(request);
            } else {
                Link link = inbound(peer, type);
                RaftTransportException rejection = removals.takeNotice(link)
                        .orElseGet(() -> PeerException.canceled("no reader is waiting for " + link));
                getOrCreate(link).onSourceOffered(request, rejection);
            }
            return true;
        }

        @Override
        public CompletionStage<Void> whenReadable(MemberId peer, StreamType type) {
            Coupling coupling = couplings.get(inbound(peer, type));
            // A missing coupling means that a member was removed, so the stream is about to close.
            return coupling == null ? new CompletableFuture<>() : coupling.whenAttached();
        }

        @Override
        public PeerListener forPeer(MemberId peer) {
            return new StreamListener(peer);
        }

        @Override
        public PeerListener forUnknown(MemberId id) {
            return PeerListener.NONE;
        }

        private final class StreamListener implements InternalListener {
            private final MemberId peer;

            StreamListener(MemberId peer) {
                this.peer = peer;
            }

            @Override
            public void onEvent(PeerEvent event) {
                outages.onEvent(peer, event);
                if (event instanceof PeerEvent.StreamOpened stream) {
                    streamOpened(stream.type(), stream.direction());
                } else if (event instanceof PeerEvent.StreamClosed stream) {
                    if (stream.direction() == Direction.INBOUND) {
                        withCoupling(inbound(peer, stream.type()), coupling -> coupling.onSourceClosed(stream.cause()));
                    } else {
                        onSinkClosed(outbound(peer, stream.type()), stream.cause());
                    }
                } else if (event instanceof PeerEvent.DialFailed dial) {
                    if (!dial.canceled() && Rejection.behind(dial.cause()).isEmpty()) {
                        onNoResponse(peer);
                    }
                    dialFailed(dial.type(), dial.cause());
                }
            }

            @Override
            public void onEvent(InternalEvent event) {
                if (event instanceof InternalEvent.VersionAnnounced announced) {
                    ServerVersion previous = versions.put(peer, announced.version());
                    if (!announced.version().equals(previous == null ? ServerVersion.DEFAULT : previous)) {
                        onVersionChanged(peer);
                    }
                }
            }

            private void streamOpened(StreamType type, Direction direction) {
                if (topology.isDialed(peer, direction)) {
                    targets.confirmed(peer);
                    if (topology.isDirect(peer)) {
                        running.add(peer);
                    }
                }
                removals.onAccepted(proxied, peer);
                if (direction == Direction.INBOUND) {
                    withDialer(inbound(peer, type), UplinkDialer::resetBackoff);
                    withCoupling(inbound(peer, type), Coupling::onSourceOpened);
                } else {
                    withCoupling(outbound(peer, type), Coupling::onSinkOpened);
                }
            }

            private void dialFailed(StreamType type, RaftTransportException cause) {
                if (cause instanceof RemovedMemberException removed) {
                    forwardRemoval(inbound(peer, type), removed);
                }
                if (topology.isDirect(peer)) {
                    if (FailureReason.WRONG_MEMBER.matches(cause)) {
                        targets.suspected(peer);
                    }
                    withCoupling(inbound(peer, type), coupling -> coupling.onSourceDialFailed(cause));
                } else {
                    onSinkClosed(outbound(peer, type), cause);
                }
            }
        }
    }

    private final class LinkStreams implements Coupling.Streams {
        private final Link link;

        LinkStreams(Link link) {
            this.link = link;
        }

        @Override
        public boolean dialSource() {
            if (!topology.isDirect(link.from())) {
                return false;
            }
            dial(
                    link.to(),
                    link.from(),
                    link.type(),
                    cause -> withCoupling(link, coupling -> coupling.onSourceDialFailed(cause)));
            return true;
        }

        @Override
        public void closeSource(Throwable cause) {
            proxies.apply(link.to())
                    .ifPresent(proxy -> proxy.closeStream(link.from(), link.type(), Direction.INBOUND, cause));
        }

        @Override
        public void closeSink(Throwable cause) {
            proxies.apply(link.from())
                    .ifPresent(proxy -> proxy.closeStream(link.to(), link.type(), Direction.OUTBOUND, cause));
        }
    }
}
