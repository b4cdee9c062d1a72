package dev.rafthttp.relay.traffic;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts what has passed the relay, by direction: on streams, as the transports report, and in posts. Messages between members that
 * are or were configured are counted by direction, and all others together. Any thread.
 */
public final class Traffic {
    private static final Comparator<MemberPair> BY_IDS =
            Comparator.comparing(MemberPair::from).thenComparing(MemberPair::to);

    private final Set<MemberId> known = ConcurrentHashMap.newKeySet();
    private final Map<MemberPair, DirectionCounts> directions = new ConcurrentHashMap<>();
    private final DirectionCounts others = new DirectionCounts();
    private final Instruments instruments;

    public Traffic(Instruments instruments) {
        this.instruments = instruments;
    }

    /** Is shown each message once, when it has come from its sender. */
    public Tap tap() {
        return instruments.tap();
    }

    /** Is shown each message that is passed on, and the links. */
    public RaftObserver raft() {
        return instruments.raft();
    }

    /** From now on a member's messages are counted by themselves. */
    public void know(MemberId member) {
        known.add(member);
    }

    /** Whether a member is or was one of the cluster. */
    public boolean isKnown(MemberId member) {
        return known.contains(member);
    }

    public DirectionCounts of(MemberId from, MemberId to) {
        return isKnown(from) && isKnown(to)
                ? directions.computeIfAbsent(new MemberPair(from, to), any -> new DirectionCounts())
                : others;
    }

    /** All directions in which there was anything, in the order of their IDs. */
    public Map<MemberPair, DirectionCounts> directions() {
        Map<MemberPair, DirectionCounts> sorted = new TreeMap<>(BY_IDS);
        sorted.putAll(directions);
        return sorted;
    }

    /** The counts of all other messages. */
    public DirectionCounts others() {
        return others;
    }

    /** The streams of the transport that proxies a member. */
    public List<TransportListener> streamsOf(MemberId proxied) {
        TransportListener counts = new TransportListener() {
            @Override
            public PeerListener forPeer(MemberId peer) {
                return new StreamCounts(of(peer, proxied), of(proxied, peer));
            }
        };
        return List.of(counts, instruments.metrics().of(proxied), raft().linksOf(proxied));
    }

    private record StreamCounts(DirectionCounts in, DirectionCounts out) implements PeerListener {
        @Override
        public void received(Lane lane, MessageType type, int messages, long bytes) {
            in.in(type, messages);
        }

        @Override
        public void sent(Lane lane, MessageType type, int messages, long bytes) {
            if (type == MessageType.MsgSnap) {
                out.snapshotBegun();
            } else {
                out.out(type, messages);
            }
        }

        @Override
        public void dropped(Direction direction, Lane lane, long group, MessageType type, DropReason reason) {
            if (direction == Direction.INBOUND) {
                // Only a message that waited when its peer was closed has already been counted as received.
                in.in(type, reason == DropReason.CLOSED ? 0 : 1);
                in.dropped(type, reason.label());
            } else {
                out.dropped(type, reason.label());
            }
            if (type == MessageType.MsgSnap && reason == DropReason.REFUSED) {
                out.snapshotRefused();
            }
        }

        @Override
        public void inDoubt(Lane lane, long messages) {
            out.inDoubt(messages);
        }

        @Override
        public void streamCorrupted(Lane lane) {
            in.corrupt();
        }
    }
}
