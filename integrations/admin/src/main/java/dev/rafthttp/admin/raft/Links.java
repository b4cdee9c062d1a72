package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.raft.OutageCause.Failure;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.health.OutageKind;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the links of the local transports and infers which members are unreachable. A relay closes the inbound and
 * outbound sides of a stream together, so when a member stops, the links from that member to healthy members also go
 * down. The healthy members are not reported as unreachable in that case.
 *
 * <p>Thread-safe. Only the reachability listener acquires another lock while this object's lock is held.
 */
final class Links {

    /**
     * How long a member is assumed to be running after its last stream request. Must exceed the interval at which a
     * disconnected member redials its streams.
     */
    private static final long LIVENESS_TIMEOUT = TimeUnit.SECONDS.toNanos(3);

    /** A relay dials only when a member requests a stream, so its first dial has no deadline but this one. */
    private static final long FIRST_DIAL_TIMEOUT = Outages.SETTLING;

    private static final Failure NO_LOCAL_NODE =
            new Failure(RejectionReason.NO_NODE.text(), OutageKind.NODE, false, true);
    private static final Failure SILENCE = new Failure("no data on its streams", OutageKind.NETWORK, false, false);

    private final Optional<MemberId> self;
    private final LongSupplier clock;

    @GuardedBy("this") private final List<Link> links = new ArrayList<>();

    @GuardedBy("this") private final Map<MemberId, Long> lastSeenAt = new HashMap<>();

    /** The members whose local sidecar has no node. */
    @GuardedBy("this") private final Set<MemberId> withoutNode = new TreeSet<>();

    /** When each member that is now reachable last became so. Written with the lock held. */
    private final Map<MemberId, Long> returnedAt = new ConcurrentHashMap<>();

    /** When the connections to each member last closed. Written with the lock held. */
    private final Map<MemberId, Long> cutAt = new ConcurrentHashMap<>();

    /** Whether the local members have sidecars. The same is then assumed of their push peers. */
    @GuardedBy("this") private boolean hasSidecars;

    @GuardedBy("this") private boolean hasHadNode;

    @GuardedBy("this") private boolean isLocalMemberDown;

    /** Whether a peer has reported that the local member was removed, which is final. */
    @GuardedBy("this") private boolean isRemoved;

    /** Written with the lock held. */
    private volatile int epoch;

    private final Outages outages = new Outages();

    @GuardedBy("this") private BiConsumer<MemberId, Boolean> reachability = (member, isReachable) -> {};

    /**
     * A snapshot of the known members and their reachability.
     *
     * @param connecting the members whose first dial has neither succeeded nor failed
     * @param unknownTo the members that are running, but reject the local member because they do not know it
     * @param isNotAdded whether there is such a member, and no other has accepted the local member
     * @param isRemoved whether the local member has been removed. Nothing is then known about the others
     * @param isLocalMemberDown whether the local member is unreachable, has no node or is not part of the cluster, so
     *     that no messages pass
     * @param returnedAt when each reachable member last became so
     * @param epoch see {@link Links#epoch}
     */
    record View(
            Set<MemberId> members,
            Set<MemberId> unreachable,
            Set<MemberId> connecting,
            Set<MemberId> withoutNode,
            Set<MemberId> unknownTo,
            boolean isNotAdded,
            boolean isRemoved,
            boolean isLocalMemberDown,
            Map<MemberId, Long> returnedAt,
            int epoch) {

        boolean isReachable(MemberId member) {
            return returnedAt.containsKey(member);
        }

        /** Returns whether a member is not reachable yet, although nothing suggests that it has failed. */
        boolean isPending(MemberId member) {
            return connecting.contains(member) || unknownTo.contains(member);
        }
    }

    /** @param self the local member, if any */
    Links(Optional<MemberId> self, LongSupplier clock) {
        this.self = self;
        this.clock = clock;
    }

    PeerListener listener(MemberId from, MemberId to) {
        return new Link(from, to);
    }

    /**
     * Records a stream request from a member. The request proves that the member is running, even if its links are
     * down.
     */
    synchronized void markAlive(MemberId member) {
        if (links.stream().anyMatch(link -> link.to.equals(member))) {
            long now = clock.getAsLong();
            Long before = lastSeenAt.put(member, now);
            if (before == null || now - before >= LIVENESS_TIMEOUT) {
                evaluate();
            }
        }
    }

    synchronized void setNodeAttached(MemberId member, boolean isAttached) {
        hasSidecars = true;
        if (isAttached) {
            hasHadNode = true;
            withoutNode.remove(member);
        } else {
            withoutNode.add(member);
        }
        evaluate();
    }

    /**
     * Returns a number that changes whenever the local member stops or starts. Anything may have happened while it was
     * down, so the messages of an earlier epoch say nothing about the present.
     */
    int epoch() {
        return epoch;
    }

    /** Returns when a member's link last returned, or 0 while it is down. Neither locks nor allocates. */
    long returnedAt(MemberId member) {
        Long at = returnedAt.get(member);
        return at == null ? 0 : at;
    }

    /** Returns when the connections to a member last closed, or -1. A member that only falls silent has no such time. */
    long cutAt(MemberId member) {
        return cutAt.getOrDefault(member, -1L);
    }

    /** See {@link Outages#replaced}. */
    synchronized void replaced(MemberId previous, MemberId next, Optional<Double> seconds) {
        if (links.stream().anyMatch(link -> link.to.equals(previous))) {
            outages.replaced(previous, next, seconds, clock.getAsLong());
        }
    }

    boolean isDown(MemberId member) {
        return !returnedAt.containsKey(member);
    }

    synchronized void onReachability(BiConsumer<MemberId, Boolean> listener) {
        reachability = listener;
    }

    synchronized Set<MemberId> peersOf(MemberId member) {
        // A member can also become unreachable because time has passed, which the listener must learn.
        evaluate();
        return links.stream()
                .filter(link -> link.from.equals(member))
                .map(link -> link.to)
                .collect(Collectors.toSet());
    }

    /** See {@link Outages#status}. */
    synchronized List<RaftStatus.Outage> outages(Function<MemberId, String> names, boolean includesInitial) {
        return outages.status(names, includesInitial, clock.getAsLong());
    }

    /** Recomputes the unreachable members and updates the outages. */
    synchronized View evaluate() {
        long now = clock.getAsLong();
        Map<MemberId, List<Link>> inbound = new TreeMap<>();
        self.ifPresent(member -> inbound.put(member, new ArrayList<>()));
        for (Link link : links) {
            inbound.computeIfAbsent(link.from, any -> new ArrayList<>());
            inbound.computeIfAbsent(link.to, any -> new ArrayList<>()).add(link);
        }
        lastSeenAt.keySet().retainAll(inbound.keySet());
        cutAt.keySet().retainAll(inbound.keySet());
        if (isRemoved) {
            returnedAt.clear();
            outages.discardRecent(now);
            setLocalMemberDown(true);
            return new View(
                    inbound.keySet(), Set.of(), Set.of(), Set.of(), Set.of(), false, true, true, Map.of(), epoch);
        }
        Set<MemberId> unreachable = new TreeSet<>();
        inbound.forEach((member, to) -> {
            if (!isReachable(member, to, now)) {
                unreachable.add(member);
            }
        });
        // While its local member is down, a relay has no streams and cannot tell whether other members are reachable.
        self.filter(unreachable::contains).ifPresent(member -> unreachable.retainAll(Set.of(member)));

        Set<MemberId> unknownTo = unknownTo();
        boolean isNotAdded = !unknownTo.isEmpty() && links.stream().noneMatch(link -> link.isUp);
        Set<MemberId> reachable = new HashSet<>(inbound.keySet());
        Stream.of(unreachable, withoutNode, unknownTo).forEach(reachable::removeAll);
        returnedAt.keySet().retainAll(reachable);
        reachable.forEach(member -> returnedAt.putIfAbsent(member, now));
        inbound.keySet().forEach(member -> reachability.accept(member, !unreachable.contains(member)));
        Set<MemberId> connecting = new TreeSet<>(unreachable);
        connecting.removeIf(member -> !isConnecting(inbound.getOrDefault(member, List.of()), now));
        Stream.of(unknownTo, connecting).forEach(unreachable::removeAll);

        Map<MemberId, Outages.Loss> losses = new HashMap<>();
        inbound.forEach((member, to) -> {
            boolean isTotal = unreachable.contains(member);
            List<Link> down = to.stream()
                    .filter(link -> !link.isUp && !unreachable.contains(link.from))
                    .toList();
            if (down.isEmpty() && isTotal) {
                down = to;
            }
            // A relay's first dial times out without an event, so its outage must already be open. It is hidden so far.
            boolean isPending = unknownTo.contains(member) || (connecting.contains(member) && !isRelay());
            if (!down.isEmpty() && !isPending) {
                losses.put(member, loss(down, isTotal));
            }
        });
        self.filter(withoutNode::contains)
                .ifPresent(member -> losses.put(member, new Outages.Loss(List.of(), true, hasHadNode, NO_LOCAL_NODE)));
        Set<MemberId> linked = links.stream().map(link -> link.to).collect(Collectors.toCollection(TreeSet::new));
        self.ifPresent(linked::add);
        outages.update(losses, linked, unreachable, now);
        boolean isDown = isNotAdded || self.filter(this::isDown).isPresent();
        setLocalMemberDown(isDown);
        return new View(
                inbound.keySet(),
                unreachable,
                connecting,
                new TreeSet<>(withoutNode),
                unknownTo,
                isNotAdded,
                false,
                isDown,
                Map.copyOf(returnedAt),
                epoch);
    }

    private synchronized void setLocalMemberDown(boolean isDown) {
        if (isDown != isLocalMemberDown) {
            isLocalMemberDown = isDown;
            epoch = epoch + 1;
        }
    }

    /** A relay has links from several members. So does a test cluster. */
    private synchronized boolean isRelay() {
        return links.stream().anyMatch(link -> !self.equals(Optional.of(link.from)));
    }

    private synchronized boolean isConnecting(List<Link> to, long now) {
        return !to.isEmpty()
                && to.stream()
                        .allMatch(link -> !link.hasBeenUp
                                && !link.isDialFailure()
                                && (now - link.startedAt < FIRST_DIAL_TIMEOUT || !isRelay()));
    }

    /** A relay's peers reject it for lack of a route too, which it diagnoses itself. */
    @GuardedBy("this") private Set<MemberId> unknownTo() {
        boolean isRelay = isRelay();
        return links.stream()
                .filter(link -> !isRelay && !link.isUp && link.isSenderUnknown)
                .map(link -> link.to)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @GuardedBy("this") private boolean isReachable(MemberId member, List<Link> to, long now) {
        Long lastSeen = lastSeenAt.get(member);
        return to.stream().anyMatch(link -> link.isUp)
                || (lastSeen != null && now - lastSeen < LIVENESS_TIMEOUT)
                || (self.equals(Optional.of(member)) && to.stream().noneMatch(link -> link.hasFailedDial));
    }

    private static Outages.Loss loss(List<Link> down, boolean isTotal) {
        Link representative =
                down.stream().filter(Link::isDialFailure).findFirst().orElse(down.get(0));
        return new Outages.Loss(
                down.stream().map(link -> link.from).toList(),
                isTotal,
                down.stream().anyMatch(link -> link.hasBeenUp),
                representative.failure);
    }

    /** The link from one transport to one peer. */
    private final class Link implements PeerListener {

        private final MemberId from;
        private final MemberId to;

        @GuardedBy("Links.this") private final Set<StreamType> inbound = EnumSet.noneOf(StreamType.class);

        @GuardedBy("Links.this") private final Set<StreamType> outbound = EnumSet.noneOf(StreamType.class);

        // Guarded by the enclosing instance, which Error Prone cannot check from outside this class.
        private long startedAt;
        private boolean isActive;
        private boolean isUp;
        private boolean hasBeenUp;
        private boolean hasFailedDial;

        private boolean isPush;
        private @Nullable Failure failure;
        private boolean isSenderUnknown;

        Link(MemberId from, MemberId to) {
            this.from = from;
            this.to = to;
        }

        private boolean isDialFailure() {
            return failure != null && failure.isFromDial();
        }

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.Started started) {
                started(started.status());
            } else if (event instanceof PeerEvent.Closed) {
                synchronized (Links.this) {
                    links.remove(this);
                    evaluate();
                }
            } else if (event instanceof PeerEvent.ActiveChanged change) {
                activeChanged(change.active());
            } else if (event instanceof PeerEvent.StreamOpened stream) {
                streamOpened(stream.type(), stream.direction());
            } else if (event instanceof PeerEvent.StreamClosed stream) {
                streamClosed(stream.type(), stream.direction(), stream.cause());
            } else if (event instanceof PeerEvent.DialFailed dial) {
                dialFailed(dial.cause(), dial.canceled());
            }
        }

        private void started(Supplier<PeerStatus> status) {
            // Ignore remotes, because they are not known to be cluster members.
            PeerStatus peer = status.get();
            if (!peer.remote()) {
                synchronized (Links.this) {
                    links.remove(this);
                    links.add(this);
                    startedAt = clock.getAsLong();
                    isPush = peer.dialect() == Dialect.PUSH;
                    evaluate();
                }
            }
        }

        private void activeChanged(boolean active) {
            synchronized (Links.this) {
                isActive = active;
                if (active) {
                    reached();
                } else if (!hasFailedDial && outbound.size() == StreamType.values().length) {
                    // Only silence makes a peer inactive while its streams are open.
                    failure = SILENCE;
                }
                update();
            }
        }

        private void streamOpened(StreamType type, Direction direction) {
            synchronized (Links.this) {
                if (direction == Direction.INBOUND) {
                    inbound.add(type);
                    reached();
                    update();
                } else {
                    outbound.add(type);
                }
            }
        }

        private void streamClosed(StreamType type, Direction direction, Throwable cause) {
            synchronized (Links.this) {
                if (!hasFailedDial && !SILENCE.equals(failure) && !FailureReason.GRACEFUL_CLOSE.matches(cause)) {
                    failure = new Failure(Failures.brief(cause), null, false, false);
                }
                if (direction == Direction.INBOUND) {
                    inbound.remove(type);
                    update();
                } else {
                    outbound.remove(type);
                }
            }
        }

        private void dialFailed(RaftTransportException cause, boolean isCanceled) {
            synchronized (Links.this) {
                // A canceled dial says nothing about the peer.
                Failure next = new Failure(
                        Failures.brief(cause), OutageKind.ofDial(cause).orElse(null), true, hasSidecars && isPush);
                boolean isNewCause = !isCanceled && !next.equals(failure);
                if (isNewCause) {
                    isRemoved |= cause instanceof RemovedMemberException && self.isPresent() && !isRelay();
                    failure = next;
                    isSenderUnknown = Rejection.behind(cause)
                            .filter(response ->
                                    response.isFromMember() && response.reason() == RejectionReason.SENDER_NOT_FOUND)
                            .isPresent();
                }
                if (isNewCause || !hasFailedDial) {
                    hasFailedDial = true;
                    update();
                }
            }
        }

        @GuardedBy("Links.this") private void reached() {
            failure = null;
            hasFailedDial = false;
            isSenderUnknown = false;
        }

        /**
         * Recomputes the link state. Outbound streams are not considered: in etcd's dialect, they remain attached to a
         * dead peer until a write fails, whereas inbound streams close immediately.
         */
        @GuardedBy("Links.this") private void update() {
            boolean wasUp = isUp;
            isUp = isActive && (!inbound.isEmpty() || !hasFailedDial);
            if (isUp != wasUp) {
                hasBeenUp = true;
                lastSeenAt.remove(to);
            }
            if (wasUp && !isUp && !SILENCE.equals(failure)) {
                cutAt.put(to, clock.getAsLong());
            }
            if (isUp && !wasUp) {
                links.stream()
                        .filter(link -> link.to.equals(to) && !link.isActive)
                        .forEach(link -> link.hasFailedDial = false);
            }
            evaluate();
        }
    }
}
