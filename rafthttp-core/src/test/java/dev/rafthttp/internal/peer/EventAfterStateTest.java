package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.internal.snapshot.send.SnapshotDelivery;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests that a listener finds the state that an event announces. */
class EventAfterStateTest {
    private static final PeerException CUT = PeerException.unreachable("cut");

    private final PeerFixture fixture = new PeerFixture();
    private final ScriptedPoster poster = new ScriptedPoster();
    private final List<LaneStatus> seen = new ArrayList<>();
    private PeerListener listener = PeerListener.NONE;
    private final PeerEnvironment environment = PeerFixture.environment(
            fixture.environment().config(),
            PeerFixture.node(fixture.raft),
            fixture.scheduler,
            fixture.executor,
            new Random(1),
            List.of(id -> event -> listener.onEvent(event)),
            RelayHooks.NONE);
    private final Peer peer =
            new Peer(environment, PeerHarness.ID, List.of(PeerHarness.URL), Dialect.PUSH, false, poster);

    private void observe(Class<? extends PeerEvent> type, Lane lane) {
        listener = event -> {
            if (type.isInstance(event)) {
                seen.add(peer.status().lanes().get(lane));
            }
        };
    }

    private static Envelope message(MessageType type) {
        return Envelope.of(heartbeat(1).toBuilder().setType(type).build());
    }

    private void send(MessageType type) {
        peer.send(message(type));
        fixture.executor.runAll();
    }

    private OutboundStream attach() {
        return peer.streams().attach(StreamType.MESSAGE, new ScriptedSink().readBy(null), true);
    }

    private void assertEmptyAfterOneDrop(DropReason reason) {
        fixture.executor.runAll();
        assertThat(seen).singleElement().satisfies(lane -> {
            assertThat(lane.queuedMessages()).isZero();
            assertThat(lane.inFlight()).isZero();
            assertThat(lane.dropped()).containsEntry(reason, 1L);
        });
    }

    @Test
    void shouldDropQueueBeforeDialFailed() {
        send(MessageType.MsgHeartbeat);
        observe(PeerEvent.DialFailed.class, Lane.MESSAGE);

        PeerParts.mailbox(peer)
                .execute(() -> PeerParts.dialFailed(peer, StreamType.MESSAGE, PeerHarness.URL, CUT, false));

        assertEmptyAfterOneDrop(DropReason.STREAM_LOST);
    }

    @Test
    void shouldDropQueueBeforeStreamClosed() {
        OutboundStream stream = attach();
        send(MessageType.MsgHeartbeat);
        peer.enqueue(message(MessageType.MsgHeartbeat));
        observe(PeerEvent.StreamClosed.class, Lane.MESSAGE);

        stream.close(CUT);

        assertEmptyAfterOneDrop(DropReason.STREAM_LOST);
    }

    @Test
    void shouldDropQueueBeforeStreamClosedWhenReaderMayHaveRestarted() {
        attach();
        peer.enqueue(message(MessageType.MsgHeartbeat));
        observe(PeerEvent.StreamClosed.class, Lane.MESSAGE);

        attach();

        assertEmptyAfterOneDrop(DropReason.STREAM_LOST);
    }

    @Test
    void shouldCloseLanesBeforeClosedWhenMailboxIsBusy() {
        attach();
        peer.enqueue(message(MessageType.MsgHeartbeat));
        observe(PeerEvent.Closed.class, Lane.MESSAGE);

        PeerParts.mailbox(peer).execute(peer::close);

        assertEmptyAfterOneDrop(DropReason.CLOSED);
        assertThat(seen.get(0).attached()).isFalse();
    }

    @Test
    void shouldNotCountDroppedMessageAsInFlight() {
        peer.streams().limitsAnnounced(new StreamLimits(1024, StreamLimits.UNSTATED.groupSlots()));
        attach();
        observe(PeerEvent.Dropped.class, Lane.MESSAGE);

        peer.send(Envelope.of(heartbeat(1).toBuilder()
                .setContext(ByteString.copyFrom(new byte[2048]))
                .build()));

        assertEmptyAfterOneDrop(DropReason.TOO_LARGE);
    }

    @Test
    void shouldEndPostBeforeDropped() {
        poster.disconnected();
        send(MessageType.MsgSnap);
        observe(PeerEvent.Dropped.class, Lane.PIPELINE);

        poster.outcome(0).failed(CUT);

        assertEmptyAfterOneDrop(DropReason.UNREACHABLE);
    }

    @Test
    void shouldCountOutcomeBeforeSnapshotEnded() {
        observe(PeerEvent.SnapshotEnded.class, Lane.PIPELINE);

        SnapshotDelivery.begin(peer, message(MessageType.MsgSnap), SnapshotResult.NONE, 0, 0)
                .failed(CUT);

        assertEmptyAfterOneDrop(DropReason.UNREACHABLE);
    }
}
