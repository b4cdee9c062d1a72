package dev.rafthttp.relay.proxy;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.ClusterMismatchException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.relay.PostForwarder;
import dev.rafthttp.internal.relay.StreamControl;
import dev.rafthttp.internal.relay.StreamCoupler;
import dev.rafthttp.internal.relay.StreamCoupler.StreamRequest;
import dev.rafthttp.spi.PeerListener;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All couplings. Passes each event of a member proxy's stream to the coupling that the stream belongs to. Any thread.
 *
 * <p>For a link from A to B, the source is the stream from A to B's proxy, and the sink is the stream from A's
 * member proxy to B. This holds in both forms of a relay.
 */
final class Couplings {
    private static final Logger LOG = LoggerFactory.getLogger(Couplings.class);

    private final Topology topology;
    private final Function<MemberId, Optional<StreamControl>> streams;
    private final Coupling.Timer timer;
    private final RelayEvents events;
    private final TargetListener targets;
    private final OutageLog outages = new OutageLog();
    private final Map<Link, Coupling> couplings = new ConcurrentHashMap<>();

    /** The etcd versions that the members have announced. Their member proxies announce the same. */
    private final Map<MemberId, ServerVersion> versions = new ConcurrentHashMap<>();

    /** For people: the members of which another member has said that they are removed, and has not accepted them since. */
    private final Map<MemberId, Removal> removals = new ConcurrentHashMap<>();

    /** Is told what the dials of streams reveal about the members' targets. Must not block. */
    interface TargetListener {
        /** The target has accepted a stream request that was addressed to the member. */
        default void confirmed(MemberId member) {}

        /** The target has rejected a stream request as addressed to another member or cluster. */
        default void suspected(MemberId member) {}
    }

    /** @param streams gives the streams of a member's proxy, if there is one now */
    Couplings(
            Topology topology,
            Function<MemberId, Optional<StreamControl>> streams,
            Coupling.Timer timer,
            RelayEvents events,
            TargetListener targets) {
        this.topology = topology;
        this.targets = targets;
        this.streams = streams;
        this.timer = timer;
        this.events = events;
    }

    /** The coupler for the proxy of a member. */
    StreamCoupler of(MemberId proxied, PostForwarder forwarder) {
        return new ProxyCoupler(proxied, forwarder);
    }

    /** A member's proxy begins to talk to another member. Call once, until one of them is forgotten. */
    void met(MemberId proxied, MemberId other) {
        Stream.of(StreamType.values())
                .forEach(type -> coupling(new Link(proxied, other, type)).start());
    }

    /** The etcd version that a member has announced; empty before its first stream. */
    Optional<ServerVersion> versionOf(MemberId member) {
        return Optional.ofNullable(versions.get(member));
    }

    /** The other relays have been told another version. They are told the new one when a stream is dialled. */
    private void versionChanged(MemberId member) {
        couplings.forEach((link, coupling) -> {
            if (link.from().equals(member)) {
                coupling.dialSinkAgain(new PeerUnreachableException("member " + member + " announces another version"));
            }
        });
    }

    /** A member has been removed. */
    void forget(MemberId member) {
        versions.remove(member);
        outages.forget(member);
        forgetRemoval(member);
        couplings.forEach((link, coupling) -> {
            if (link.from().equals(member) || link.to().equals(member)) {
                couplings.remove(link, coupling);
                coupling.close();
            }
        });
    }

    Map<MemberId, Removal> removals() {
        return Map.copyOf(removals);
    }

    void forgetRemoval(MemberId member) {
        removals.remove(member);
    }

    /**
     * Passes one response on which says that a member has been removed. The member waits for a stream from the one who said so. If
     * it waits at another relay, that relay is told when it next dials the opposite direction.
     */
    private void passOnRemoval(Link asked, RemovedMemberException cause) {
        Removal removal = Removal.told(asked.to(), cause);
        if (removals.putIfAbsent(asked.to(), removal) == null) {
            LOG.warn(
                    "member {} has been removed from its cluster, as another member says, and is told so: {}",
                    asked.to(),
                    cause.getMessage());
            events.memberRemoved(removal);
        }
        if (topology.isDirect(asked.to())) {
            tell(asked, coupling -> coupling.refuse(cause));
        } else {
            tell(new Link(asked.to(), asked.from(), asked.type()), coupling -> coupling.refuseNextSource(cause));
        }
    }

    /**
     * Tells a coupling what happened to its streams, if it exists. Only {@link #met} and a request create one. A late
     * event of a removed member must not, because the new coupling would dial that member for ever.
     */
    private void tell(Link link, Consumer<Coupling> event) {
        Coupling coupling = couplings.get(link);
        if (coupling != null) {
            event.accept(coupling);
        }
    }

    /** Returns whether a stream from a member carries messages now. */
    boolean isAttachedFrom(MemberId member) {
        return couplings.entrySet().stream()
                .anyMatch(each ->
                        each.getKey().from().equals(member) && each.getValue().isAttached());
    }

    boolean isAnyAttached() {
        return couplings.values().stream().anyMatch(Coupling::isAttached);
    }

    private Coupling coupling(Link link) {
        return couplings.computeIfAbsent(link, any -> {
            SourceEnd source = new SourceEnd(link);
            return new Coupling(link, source, new SinkEnd(link), timer, events);
        });
    }

    private final class ProxyCoupler implements StreamCoupler {
        private final MemberId proxied;
        private final PostForwarder forwarder;

        ProxyCoupler(MemberId proxied, PostForwarder forwarder) {
            this.proxied = proxied;
            this.forwarder = forwarder;
        }

        @Override
        public Optional<PostForwarder> forwarder() {
            return Optional.of(forwarder);
        }

        private Link source(MemberId peer, StreamType type) {
            return new Link(peer, proxied, type);
        }

        private Link sink(MemberId peer, StreamType type) {
            return new Link(proxied, peer, type);
        }

        @Override
        public boolean logsOutages() {
            return true;
        }

        @Override
        public void unreachable(MemberId peer, StreamType type, RaftTransportException cause) {
            // A removal is logged as such.
            if (!(cause instanceof RemovedMemberException)) {
                outages.failed(new OutageLog.Dial(proxied, peer, type), cause);
            }
        }

        @Override
        public boolean dialsByItself(MemberId peer, StreamType type) {
            return false;
        }

        @Override
        public Optional<ServerVersion> announcedVersion() {
            return Optional.of(versionOf(proxied).orElse(ServerVersion.DEFAULT));
        }

        @Override
        public void requested(MemberId peer, StreamType type, Direction direction, StreamRequest request) {
            if (direction == Direction.INBOUND) {
                coupling(source(peer, type)).sourceAsked(request);
            } else {
                coupling(sink(peer, type)).sinkAsked(request);
            }
        }

        @Override
        public CompletionStage<Void> whenReadable(MemberId peer, StreamType type) {
            Coupling coupling = couplings.get(source(peer, type));
            // Without a coupling a member has been removed, which closes its streams.
            return coupling == null ? new CompletableFuture<>() : coupling.whenAttached();
        }

        @Override
        public PeerListener forPeer(MemberId peer) {
            return new Streams(peer);
        }

        /** The streams between the proxy and one peer. */
        private final class Streams implements PeerListener {
            private final MemberId peer;

            Streams(MemberId peer) {
                this.peer = peer;
            }

            @Override
            public void versionAnnounced(ServerVersion version) {
                ServerVersion before = versions.put(peer, version);
                if (!version.equals(before == null ? ServerVersion.DEFAULT : before)) {
                    versionChanged(peer);
                }
            }

            @Override
            public void streamOpened(StreamType type, Direction direction) {
                boolean isDialled = topology.isDirect(peer) == (direction == Direction.INBOUND);
                if (isDialled) {
                    outages.succeeded(new OutageLog.Dial(proxied, peer, type));
                    targets.confirmed(peer);
                }
                if (!removals.isEmpty()) {
                    removals.computeIfPresent(
                            proxied,
                            (member, removal) -> removal.reportedBy().equals(Optional.of(peer)) ? null : removal);
                }
                if (direction == Direction.INBOUND) {
                    tell(source(peer, type), Coupling::sourceOpened);
                } else {
                    tell(sink(peer, type), Coupling::sinkOpened);
                }
            }

            @Override
            public void streamClosed(StreamType type, Direction direction, Throwable cause) {
                if (direction == Direction.INBOUND) {
                    tell(source(peer, type), coupling -> coupling.sourceClosed(cause));
                } else {
                    tell(sink(peer, type), coupling -> coupling.sinkClosed(cause));
                }
            }

            @Override
            public void dialFailed(StreamType type, RaftTransportException cause) {
                if (cause instanceof RemovedMemberException removed) {
                    passOnRemoval(source(peer, type), removed);
                }
                if (topology.isDirect(peer)) {
                    if (cause instanceof ClusterMismatchException) {
                        targets.suspected(peer);
                    }
                    tell(source(peer, type), coupling -> coupling.sourceRefused(cause));
                } else {
                    tell(sink(peer, type), Coupling::sinkRefused);
                }
            }
        }
    }

    /** Where a link's messages arrive. The relay dials it, unless the writer is behind an uplink. */
    private final class SourceEnd implements Coupling.End {
        private final Link link;

        SourceEnd(Link link) {
            this.link = link;
        }

        @Override
        public boolean isDialled() {
            return topology.isDirect(link.from());
        }

        @Override
        public void dial() {
            streams.apply(link.to())
                    .ifPresentOrElse(
                            control -> control.dial(link.from(), link.type()),
                            () -> tell(
                                    link,
                                    coupling -> coupling.sourceRefused(new PeerUnreachableException(
                                            "there is no proxy for member " + link.to() + " now"))));
        }

        @Override
        public void close(Throwable cause) {
            streams.apply(link.to())
                    .ifPresent(control -> control.closeStream(link.from(), link.type(), Direction.INBOUND, cause));
        }
    }

    /** Where a link's messages leave. The reader dials it, unless the reader is behind an uplink. */
    private final class SinkEnd implements Coupling.End {
        private final Link link;

        SinkEnd(Link link) {
            this.link = link;
        }

        @Override
        public boolean isDialled() {
            return !topology.isDirect(link.to());
        }

        @Override
        public void dial() {
            streams.apply(link.from())
                    .ifPresentOrElse(
                            control -> control.dial(link.to(), link.type()), () -> tell(link, Coupling::sinkRefused));
        }

        @Override
        public void close(Throwable cause) {
            streams.apply(link.from())
                    .ifPresent(control -> control.closeStream(link.to(), link.type(), Direction.OUTBOUND, cause));
        }
    }
}
