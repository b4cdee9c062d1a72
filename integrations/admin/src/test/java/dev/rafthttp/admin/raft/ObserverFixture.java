package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgAppResp;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.TestStatuses;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;

/** Provides an observer with a virtual clock and three connected members. */
abstract class ObserverFixture {

    static final MemberId A = new MemberId(0xa);
    static final MemberId B = new MemberId(0xb);
    static final MemberId C = new MemberId(0xc);
    static final List<MemberId> ALL = List.of(A, B, C);

    final Map<List<MemberId>, PeerListener> links = new HashMap<>();
    private long now;
    RaftObserver observer = observer(Optional.empty());

    /** Creates an observer. If {@code self} is present, only that member's links are observed. */
    final RaftObserver observer(Optional<MemberId> self) {
        RaftObserver created = unconnected(
                self, (from, to) -> self.map(List.of(from, to)::contains).orElse(true));
        connect();
        return created;
    }

    /** Observes one member's own transport, whose first dials are still in flight. */
    final void startMember(MemberId self) {
        observer = unconnected(Optional.of(self), (from, to) -> from.equals(self));
    }

    final void connect() {
        links.values().forEach(link -> link.onEvent(new PeerEvent.ActiveChanged(true)));
        pass(60_000);
    }

    final void failDial(MemberId from, MemberId to, RaftTransportException cause) {
        links.get(List.of(from, to)).onEvent(new PeerEvent.DialFailed(StreamType.MESSAGE, cause, false));
    }

    private RaftObserver unconnected(Optional<MemberId> self, BiPredicate<MemberId, MemberId> isObserved) {
        RaftObserver created = new RaftObserver(self, () -> now);
        links.clear();
        for (MemberId from : ALL) {
            for (MemberId to : ALL) {
                if (!from.equals(to) && isObserved.test(from, to)) {
                    PeerListener link = created.linksOf(from).forPeer(to);
                    link.onEvent(new PeerEvent.Started(() -> status(to)));
                    links.put(List.of(from, to), link);
                }
            }
        }
        return created;
    }

    static PeerStatus status(MemberId peer) {
        return status(peer, Map.of(), Optional.empty());
    }

    static PeerStatus status(
            MemberId peer, Map<Lane, PeerStatus.LaneStatus> lanes, Optional<PeerStatus.MessageLimits> limits) {
        return TestStatuses.peer(peer, fields -> {
            fields.lanes = lanes;
            fields.maxMessageBytes = limits;
        });
    }

    final void pass(long millis) {
        now += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /** Activates or deactivates all links to and from a member. */
    final void setLinks(MemberId member, boolean isActive) {
        links.forEach((ends, link) -> {
            if (ends.contains(member)) {
                link.onEvent(new PeerEvent.ActiveChanged(isActive));
            }
        });
    }

    /** Closes all links to and from a member, starting with the former, as a relay does. */
    final void remove(MemberId member) {
        for (int end : new int[] {1, 0}) {
            links.forEach((ends, link) -> {
                if (ends.get(end).equals(member)) {
                    link.onEvent(new PeerEvent.Closed());
                }
            });
        }
    }

    static Message.Builder message(MessageType type, long term) {
        // Use replica IDs that differ from the member IDs.
        return Message.newBuilder().setType(type).setTerm(term).setFrom(101).setTo(102);
    }

    final void send(MemberId from, MemberId to, Message.Builder message) {
        send(0, from, to, message);
    }

    final void send(long group, MemberId from, MemberId to, Message.Builder message) {
        observer.observe(group, from.value(), to.value(), message.build());
    }

    /**
     * Simulates the leader replicating an entry, receiving acknowledgments from the given followers, and committing the
     * entry.
     */
    final void commit(long group, MemberId leader, long term, long index, MemberId... acknowledging) {
        List<MemberId> others =
                ALL.stream().filter(each -> !each.equals(leader)).toList();
        others.forEach(to -> send(group, leader, to, message(MsgApp, term).setCommit(index - 1)));
        others.forEach(to -> send(group, leader, to, message(MsgApp, term).setCommit(index)));
        for (MemberId follower : acknowledging) {
            send(group, follower, leader, message(MsgAppResp, term).setIndex(index));
        }
    }
}
