package dev.rafthttp.kvstore.demo;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Listens to the transports of all members, including those that have been killed. Thread-safe. */
final class Links {
    @GuardedBy("this") private final List<Sender> senders = new ArrayList<>();

    @GuardedBy("this") private final Map<Link, Long> dropped = new TreeMap<>(Link.ORDER);

    @GuardedBy("this") private @Nullable Outage outage;

    /** One direction between two members. */
    record Link(MemberId from, MemberId to) {
        static final Comparator<Link> ORDER = Comparator.comparing(Link::from).thenComparing(Link::to);
    }

    /** What a link has carried. The frames are those of its MsgApps; the other counts include all messages. */
    record Counts(long compactFrames, long fullFrames, long delivered, long dropped, long inDoubt) {
        Counts plus(Counts other) {
            return new Counts(
                    compactFrames + other.compactFrames,
                    fullFrames + other.fullFrames,
                    delivered + other.delivered,
                    dropped + other.dropped,
                    inDoubt + other.inDoubt);
        }
    }

    private record Outage(MemberId member, Consumer<String> timeline, boolean hasBegun) {}

    /** Returns the listener for a new transport of a member. */
    TransportListener listenerOf(MemberId member) {
        return peer -> add(new Sender(new Link(member, peer)));
    }

    private synchronized Sender add(Sender sender) {
        senders.add(sender);
        return sender;
    }

    /**
     * Reports when the other members have lost all streams to a member, and when they have them again.
     *
     * @param timeline called on a transport's thread, so it must not block
     */
    synchronized void watchOutageOf(MemberId member, Consumer<String> timeline) {
        outage = new Outage(member, timeline, false);
    }

    synchronized boolean isOutageOver() {
        return outage == null;
    }

    /** Returns the counts of each link, ordered by sender and recipient. */
    Map<Link, Counts> counts() {
        Map<Link, Counts> counts = new TreeMap<>(Link.ORDER);
        List<Sender> all;
        synchronized (this) {
            all = List.copyOf(senders);
            dropped.forEach((link, messages) -> counts.put(link, new Counts(0, 0, 0, messages, 0)));
        }
        for (Sender sender : all) {
            for (LaneStatus lane : sender.lanes().values()) {
                PeerStatus.Encoding frames = lane.encoding();
                counts.merge(
                        sender.link,
                        new Counts(frames.compactFrames(), frames.fullFrames(), lane.delivered(), 0, lane.inDoubt()),
                        Counts::plus);
            }
        }
        return counts;
    }

    private synchronized void countDrop(Link link) {
        dropped.merge(link, 1L, Long::sum);
    }

    private synchronized void streamsChanged(Sender sender, int difference) {
        sender.openStreams += difference;
        if (outage == null) {
            return;
        }
        MemberId member = outage.member();
        List<Sender> others =
                senders.stream().filter(each -> each.link.to().equals(member)).toList();
        int all = others.size() * StreamType.values().length;
        int open = others.stream().mapToInt(each -> each.openStreams).sum();
        String streams = "all " + all + " streams to member " + member;
        if (!outage.hasBegun() && open == 0) {
            outage.timeline().accept(streams + " are reported as lost");
            outage = new Outage(member, outage.timeline(), true);
        } else if (outage.hasBegun() && open == all) {
            outage.timeline().accept(streams + " are open again");
            outage = null;
        }
    }

    /** One transport's end of a link. */
    private final class Sender implements PeerListener {
        private final Link link;
        private volatile @Nullable Supplier<PeerStatus> status;

        /** The number of outbound streams. Guarded by the enclosing instance. */
        private int openStreams;

        Sender(Link link) {
            this.link = link;
        }

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.Started started) {
                status = started.status();
            } else if (event instanceof PeerEvent.Dropped drop) {
                countDrop(drop.direction() == Direction.OUTBOUND ? link : new Link(link.to(), link.from()));
            } else if (event instanceof PeerEvent.StreamOpened stream && stream.direction() == Direction.OUTBOUND) {
                streamsChanged(this, 1);
            } else if (event instanceof PeerEvent.StreamClosed stream && stream.direction() == Direction.OUTBOUND) {
                streamsChanged(this, -1);
            }
        }

        Map<Lane, LaneStatus> lanes() {
            Supplier<PeerStatus> current = status;
            return current == null ? Map.of() : current.get().lanes();
        }
    }
}
