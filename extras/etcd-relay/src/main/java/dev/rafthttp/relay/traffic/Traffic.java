package dev.rafthttp.relay.traffic;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts relayed messages, both streamed and posted. Traffic between current or former members is counted per sender
 * and receiver. All other traffic is aggregated. Thread-safe.
 */
public final class Traffic {
    private static final Comparator<MemberPair> BY_IDS =
            Comparator.comparing(MemberPair::from).thenComparing(MemberPair::to);

    private final Set<MemberId> known = ConcurrentHashMap.newKeySet();
    private final Map<MemberPair, DirectionCounts> directions = new ConcurrentHashMap<>();
    private final DirectionCounts others = new DirectionCounts();
    private final LongAdder forgottenDrops = new LongAdder();
    private final Instruments instruments;

    public Traffic(Instruments instruments) {
        this.instruments = instruments;
    }

    /** Returns the tap, which observes each message once, on receipt. */
    public Tap tap() {
        return instruments.tap();
    }

    public Optional<Interceptor> interceptor() {
        return instruments.extension().interceptor();
    }

    /** Returns the observer of forwarded messages and link states. */
    public RaftObserver raft() {
        return instruments.raft();
    }

    /**
     * Registers a member, so that its messages are counted individually instead of in the total for unknown members.
     */
    public void register(MemberId member) {
        known.add(member);
    }

    /**
     * Discards a member's counters. Any further messages from or to this member are counted in the total for unknown
     * members.
     */
    public void forget(MemberId member) {
        known.remove(member);
        directions.forEach((pair, counts) -> {
            if ((pair.from().equals(member) || pair.to().equals(member)) && directions.remove(pair, counts)) {
                forgottenDrops.add(counts.droppedSum());
            }
        });
    }

    /** Returns the number of drops in the counters that were {@linkplain #forget discarded}. */
    public long forgottenDrops() {
        return forgottenDrops.sum();
    }

    /** Returns whether the ID belongs to a current or former member. */
    public boolean isKnown(MemberId member) {
        return known.contains(member);
    }

    public DirectionCounts of(MemberId from, MemberId to) {
        return isKnown(from) && isKnown(to)
                ? directions.computeIfAbsent(new MemberPair(from, to), any -> new DirectionCounts())
                : others;
    }

    /** Returns the counters for each sender-receiver pair, ordered by member ID. */
    public Map<MemberPair, DirectionCounts> directions() {
        Map<MemberPair, DirectionCounts> sorted = new TreeMap<>(BY_IDS);
        sorted.putAll(directions);
        return sorted;
    }

    /** Returns the counters for messages whose sender or receiver is unknown. */
    public DirectionCounts others() {
        return others;
    }

    /** Returns the listeners for the transport that proxies a member. */
    public List<TransportListener> streamsOf(MemberId proxied) {
        TransportListener counts = peer -> new StreamCounts(of(peer, proxied), of(proxied, peer));
        return List.of(counts, instruments.metrics().of(proxied), raft().linksOf(proxied));
    }

    private record StreamCounts(DirectionCounts in, DirectionCounts out) implements PeerListener {
        @Override
        public void sent(Lane lane, MessageType type, int messages, long bytes) {
            if (type == MessageType.MsgSnap) {
                out.snapshotStarted();
            } else {
                out.out(type, messages);
            }
        }

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.Dropped drop) {
                dropped(drop.direction(), drop.type(), drop.reason());
            } else if (event instanceof PeerEvent.InDoubt doubt) {
                out.inDoubt(doubt.messages());
            } else if (event instanceof PeerEvent.StreamFailed stream && stream.direction() == Direction.INBOUND) {
                in.corrupt();
            }
        }

        private void dropped(Direction direction, MessageType type, DropReason reason) {
            if (direction == Direction.INBOUND) {
                in.in(type);
                in.dropped(type, reason.label());
            } else {
                out.dropped(type, reason.label());
            }
            if (type == MessageType.MsgSnap && reason == DropReason.REJECTED) {
                out.snapshotRejected();
            }
        }
    }
}
