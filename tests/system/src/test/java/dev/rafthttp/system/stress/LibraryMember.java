package dev.rafthttp.system.stress;

import com.google.protobuf.ByteString;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.StreamType;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.system.stress.Scenario.Stall;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.MessageLoad;
import dev.rafthttp.transport.fixture.TestMember;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A member that embeds the library. */
final class LibraryMember extends Member {
    /** Each peer has a message stream and a msgapp stream in each direction. */
    private static final int STREAMS_PER_PEER = 4;

    record ClosedStream(MemberId member, StreamType type, Direction direction, Throwable cause) {}

    private record Slot(StreamType type, Direction direction) {}

    private final TestMember member;
    private final Map<MemberId, Streams> peers = new ConcurrentHashMap<>();
    private volatile CompletableFuture<Void> stallEnd = CompletableFuture.completedFuture(null);

    LibraryMember(MemberId id, Stall stall, JettyRaftTransport.Builder builder, MessageLoad heartbeats) {
        super(id, stall, heartbeats);
        member = TestMember.unstarted(id)
                .onMessage(this::process)
                .start(builder.listener(peer -> peers.computeIfAbsent(peer, any -> new Streams())));
    }

    private CompletionStage<Void> process(Envelope envelope) {
        onArrival(envelope);
        // Backpressure on group 0 stops the whole stream, so messages accumulate in the process under test.
        boolean waits =
                envelope.group() == Envelope.NO_GROUP && envelope.message().getType() == MessageType.MsgApp;
        return waits ? stallEnd : RaftCallback.ACCEPTED;
    }

    @Override
    void send(List<Envelope> envelopes) {
        member.transport().sendAll(envelopes);
    }

    @Override
    void sendSnapshot(Envelope snapshot, ByteString data) {
        member.transport()
                .sendSnapshot(snapshot, SnapshotSource.of(data))
                .exceptionally(failure -> null)
                .toCompletableFuture()
                .join();
    }

    @Override
    boolean hasBacklog(MemberId peer) {
        return member.statusOf(peer).lanes().values().stream().anyMatch(lane -> lane.queuedMessages() > 0);
    }

    @Override
    void beginStall() {
        if (stall != Stall.NONE) {
            stallEnd = new CompletableFuture<>();
        }
        if (stall == Stall.FREEZE) {
            member.transport().threads().values().forEach(thread -> thread.execute(stallEnd::join));
        }
    }

    @Override
    void endStall() {
        stallEnd.complete(null);
    }

    boolean isConnected() {
        return peers.values().stream().allMatch(streams -> streams.open.size() == STREAMS_PER_PEER);
    }

    /**
     * Clears the record of closed streams. During a slow startup, a dial may time out and be retried, which should not
     * count as a failure.
     */
    void clearClosedStreams() {
        peers.values().forEach(streams -> streams.closed.clear());
    }

    /** Returns the peer's streams that have closed since {@link #clearClosedStreams} was called. */
    List<ClosedStream> closedStreams(MemberId peer) {
        return List.copyOf(streams(peer).closed);
    }

    private Streams streams(MemberId peer) {
        return Objects.requireNonNull(peers.get(peer));
    }

    @Override
    public void close() {
        endStall();
        member.close();
    }

    private final class Streams implements PeerListener {
        /**
         * The open streams. A counter would not work, because an inbound stream may close before it is reported as
         * open.
         */
        private final Set<Slot> open = ConcurrentHashMap.newKeySet();

        private final Queue<ClosedStream> closed = new ConcurrentLinkedQueue<>();

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.StreamOpened stream) {
                open.add(new Slot(stream.type(), stream.direction()));
            } else if (event instanceof PeerEvent.StreamClosed stream) {
                open.remove(new Slot(stream.type(), stream.direction()));
                closed.add(new ClosedStream(id, stream.type(), stream.direction(), stream.cause()));
            } else if (event instanceof PeerEvent.Dropped drop) {
                if (drop.direction() == Direction.OUTBOUND) {
                    dropReasons.add(drop.reason().label());
                }
            }
        }
    }
}
