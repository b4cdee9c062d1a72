package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.fromPeer;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.proposal;
import static dev.rafthttp.fixture.TestMessages.snapshot;
import static dev.rafthttp.internal.peer.PeerHarness.frames;
import static dev.rafthttp.internal.peer.PeerHarness.framesAsGiven;
import static dev.rafthttp.internal.peer.PeerHarness.msgAppFrames;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.receive.StreamOrigin;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the handling of inbound messages. */
class PeerReceiveTest {
    private final PeerHarness harness = new PeerHarness();

    @Test
    void shouldDeliverMessagesInOrderBeforeReceiveReturns() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);

        receiver.receive(frames(heartbeat(1), heartbeat(2), heartbeat(3)));

        assertThat(harness.raft.processed())
                .containsExactly(fromPeer(heartbeat(1)), fromPeer(heartbeat(2)), fromPeer(heartbeat(3)));
        assertThat(receiver.delivered()).isEqualTo(3);
        assertThat(harness.peer.status().received()).isEqualTo(3);
        assertThat(harness.metrics.count("received", Lane.MESSAGE, MessageType.MsgHeartbeat))
                .isEqualTo(3);
    }

    @Test
    void shouldDeliverProposalsInOrderWithoutBackpressure() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);

        receiver.receive(frames(proposal(1), heartbeat(1), proposal(2)));

        assertThat(receiver.delivered()).isEqualTo(3);
        assertThat(harness.processed()).containsExactly("MsgProp 1", "MsgHeartbeat 1", "MsgProp 2");
    }

    /** Blocks proposals, as Raft does while there is no leader. */
    private void holdProposals() {
        harness.raft.backpressure().holdWhen(message -> message.getType() == MessageType.MsgProp);
    }

    @Test
    void shouldNotBlockOtherMessagesWhenProposalQueueIsFull() {
        holdProposals();
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);

        for (int i = 0; i < 5000; i++) {
            receiver.receive(frames(proposal(i)));
        }
        receiver.receive(frames(heartbeat(1)));

        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1");
        assertThat(harness.peer.status().inboundDropped()).containsExactly(entry(DropReason.PROPOSALS_FULL, 903L));
        assertThat(receiver.delivered()).isEqualTo(4098);
        assertThat(receiver.rejected()).isEqualTo(903);
    }

    @Test
    void shouldNotCountDroppedProposalAsReceived() {
        holdProposals();
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        for (int i = 0; i < 5000; i++) {
            receiver.receive(frames(proposal(i)));
        }
        harness.raft.backpressure().release();
        harness.settle();

        assertThat(harness.processed()).hasSize(4097);
        assertThat(harness.peer.status().received()).isEqualTo(4097);
        assertThat(harness.metrics.count("received", Lane.MESSAGE, MessageType.MsgProp))
                .isEqualTo(4097);
        assertThat(harness.metrics.count("dropped", Lane.MESSAGE, MessageType.MsgProp, DropReason.PROPOSALS_FULL))
                .isEqualTo(903);
    }

    @Test
    void shouldRateLimitWarningsWhenProposalsAreDropped() {
        holdProposals();
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        try (LogLines lines = LogLines.named("dev.rafthttp.internal.health.PeerLog")) {
            for (int i = 0; i < 5000; i++) {
                receiver.receive(frames(proposal(i)));
            }
            harness.fixture.scheduler.advance(Duration.ofSeconds(5));
            receiver.receive(frames(proposal(5000)));

            assertThat(lines.warnings()).hasSize(2);
            assertThat(lines.warnings().get(0))
                    .startsWith("dropped MsgProp of ")
                    .endsWith(" from peer 2 (message lane): proposals_full");
            assertThat(lines.warnings().get(1)).contains("proposals_full (902 similar messages suppressed)");
        }
        assertThat(harness.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldDropQueuedProposalsWhenClosed() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        holdProposals();
        receiver.receive(frames(proposal(1), proposal(2), proposal(3)));

        harness.peer.close();
        harness.raft.backpressure().release();
        harness.settle();

        assertThat(harness.processed()).containsExactly("MsgProp 1");
        assertThat(harness.peer.status().inboundDropped()).containsExactly(entry(DropReason.CLOSED, 2L));
    }

    @Test
    void shouldContinueAndRateLimitLogWhenCallbackThrows() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        harness.raft.onProcess(message -> {
            if (message.getCommit() != 3) {
                throw new IOException("disk full");
            }
        });
        try (LogLines lines = LogLines.named("dev.rafthttp.internal.health.PeerLog")) {
            receiver.receive(frames(heartbeat(1), heartbeat(2), heartbeat(3)));

            assertThat(lines.warnings())
                    .containsExactly("Raft failed to process MsgHeartbeat from peer 2 (message lane)");
        }
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 3");
        assertThat(receiver.delivered()).isEqualTo(3);
        assertThat(harness.metrics.count("processFailed", Lane.MESSAGE, MessageType.MsgHeartbeat))
                .isEqualTo(2);
    }

    @Test
    void shouldDeliverNextProposalWhenCallbackIsInterrupted() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        harness.raft.onProcess(message -> {
            if (message.getIndex() == 1) {
                throw new InterruptedException("stop");
            }
        });
        receiver.receive(frames(proposal(1), proposal(2)));

        assertThat(Thread.interrupted()).isFalse();
        harness.settle();

        assertThat(harness.processed()).containsExactly("MsgProp 2");
    }

    @Test
    void shouldDropMessageReceivedWhilePeerIsClosing() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);

        receiver.receive(frames());
        // Close the peer from within a mailbox event, so that the stream is still open when the message arrives.
        PeerParts.mailbox(harness.peer).execute(() -> {
            harness.peer.close();
            receiver.receive(frames(heartbeat(1)));
        });
        harness.settle();

        assertThat(harness.processed()).isEmpty();
        assertThat(harness.peer.status().inboundDropped()).containsExactly(entry(DropReason.CLOSED, 1L));
    }

    @Test
    void shouldNotAcknowledgeDroppedMessages() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        PeerParts.inbox(harness.peer).close();

        receiver.receive(frames(heartbeat(1), proposal(1)));

        assertThat(receiver.delivered()).isZero();
    }

    @Test
    void shouldRejectMisaddressedMessagesAndKeepStream() {
        Message vote = fromPeer(heartbeat(1)).toBuilder()
                .setType(MessageType.MsgVoteResp)
                .build();
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        try (LogLines lines = LogLines.named("dev.rafthttp.internal.health.PeerLog")) {
            receiver.receive(framesAsGiven(
                    vote.toBuilder().setTo(3).build(),
                    vote.toBuilder().setFrom(3).build(),
                    vote.toBuilder().setTo(3).build(),
                    fromPeer(heartbeat(2))));

            assertThat(lines.warnings())
                    .containsExactly(
                            "rejected MsgVoteResp from member 2 to member 3"
                                    + " (local member 1, message stream from peer 2): to_mismatch",
                            "rejected MsgVoteResp from member 3 to member 1"
                                    + " (local member 1, message stream from peer 2): from_mismatch");
        }
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 2");
        assertThat(harness.peer.status().inboundDropped())
                .containsOnly(entry(DropReason.TO_MISMATCH, 2L), entry(DropReason.FROM_MISMATCH, 1L));
        assertThat(harness.status(Lane.MESSAGE).dropped())
                .as("messages to the peer")
                .isEmpty();
        assertThat(harness.metrics.count("dropped", Lane.MESSAGE, MessageType.MsgVoteResp, DropReason.TO_MISMATCH))
                .isEqualTo(2);
        // Rejected messages are not acknowledged as delivered.
        assertThat(receiver.delivered()).isEqualTo(1);
        assertThat(harness.peer.status().received()).isEqualTo(1);
        assertThat(harness.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldRejectInvalidMessages() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);
        receiver.receive(framesAsGiven(
                fromPeer(heartbeat(1)).toBuilder().setType(MessageType.MsgHup).build(), Message.getDefaultInstance()));
        harness.raft.remove(PeerHarness.ID);
        receiver.receive(frames(heartbeat(2)));
        harness.settle();

        assertThat(harness.processed()).isEmpty();
        assertThat(receiver.delivered()).isZero();
        assertThat(harness.peer.status().inboundDropped())
                .containsOnly(
                        entry(DropReason.LOCAL_TYPE, 1L),
                        entry(DropReason.EMPTY, 1L),
                        entry(DropReason.FROM_REMOVED, 1L));
    }

    @Test
    void shouldRejectHeartbeatOnMsgAppStream() {
        StreamReceiver receiver = harness.accept(StreamType.MSGAPP);

        receiver.receive(msgAppFrames(heartbeat(1), app(1)));

        assertThat(harness.processed()).containsExactly("MsgApp 1");
        assertThat(harness.peer.status().inboundDropped()).containsExactly(entry(DropReason.WRONG_LANE, 1L));
    }

    @Test
    void shouldAcceptForwardedProposals() {
        StreamReceiver receiver = harness.accept(StreamType.MESSAGE);

        receiver.receive(
                framesAsGiven(fromPeer(proposal(1)).toBuilder().setFrom(3).build()));
        harness.settle();

        assertThat(harness.processed()).containsExactly("MsgProp 1");
    }

    @Test
    void shouldDeliverPostOnCallerThread() throws Exception {
        harness.peer.posts().deliver(PeerParts.attachment(harness.peer), heartbeat(1));

        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1");
        assertThat(harness.peer.status().received()).isEqualTo(1);
        assertThat(harness.metrics.count("received", Lane.PIPELINE, MessageType.MsgHeartbeat))
                .isEqualTo(1);
    }

    @Test
    void shouldPropagateCallbackExceptionForPost() {
        IOException full = new IOException("disk full");
        harness.raft.onProcess(message -> {
            throw full;
        });

        assertThatThrownBy(() -> harness.peer.posts().deliver(PeerParts.attachment(harness.peer), heartbeat(1)))
                .isSameAs(full);
        assertThat(harness.metrics.count("processFailed", Lane.PIPELINE, MessageType.MsgHeartbeat))
                .isEqualTo(1);
    }

    @Test
    void shouldNotReportDroppedInboundSnapshot() {
        assertThat(harness.peer.posts().check(snapshot(1).toBuilder().setTo(9).build()))
                .isPresent();
        harness.settle();

        assertThat(harness.raft.snapshots()).isEmpty();
    }

    @Test
    void shouldCloseOldStreamWhenReplaced() {
        List<String> closed = new ArrayList<>();
        StreamReceiver older = harness.accept(StreamType.MESSAGE, cause -> closed.add("older: " + cause.getMessage()));
        StreamReceiver other = harness.accept(StreamType.MSGAPP, cause -> closed.add("msgapp"));

        StreamReceiver newer = harness.accept(StreamType.MESSAGE, cause -> closed.add("newer"));
        newer.receive(frames(heartbeat(1)));

        assertThat(closed).containsExactly("older: replaced by a newer stream");
        assertThatThrownBy(() -> older.receive(frames(heartbeat(2)))).hasMessage("the stream has been closed");
        assertThat(harness.processed()).containsExactly("MsgHeartbeat 1");
        assertThat(other.type()).isEqualTo(StreamType.MSGAPP);
    }

    @Test
    void shouldRejectOtherProcessWhileStreamIsActive() {
        StreamOrigin one = new StreamOrigin("10.0.0.1", 1, "", new Incarnation("one", 0));
        StreamOrigin other = new StreamOrigin("10.0.0.1", 2, "", null);
        assertThat(conflictingOrigin(one)).isEmpty();
        StreamReceiver stream = harness.accept(StreamType.MESSAGE);
        stream.receive(frames(heartbeat(1)));

        harness.fixture.scheduler.advance(Duration.ofMillis(900));
        assertThat(conflictingOrigin(other)).contains(one);
        assertThat(conflictingOrigin(one)).as("same process").isEmpty();

        harness.fixture.scheduler.advance(Duration.ofMillis(100));
        assertThat(conflictingOrigin(other)).as("after two link heartbeats").isEmpty();
    }

    private Optional<StreamOrigin> conflictingOrigin(StreamOrigin origin) {
        return harness.peer.identity().claimStream(StreamType.MESSAGE, origin);
    }

    @Test
    void shouldKeepNewStreamWhenOldStreamClosesLate() {
        List<String> closed = new ArrayList<>();
        StreamReceiver older = harness.accept(StreamType.MESSAGE);
        harness.accept(StreamType.MESSAGE, cause -> closed.add("newer"));

        older.close(PeerException.unreachable("connection reset"));
        assertThat(closed).isEmpty();
        harness.peer.close();

        assertThat(closed).containsExactly("newer");
    }

    @Test
    void shouldCloseInboundStreamsOnceWhenClosedTwice() {
        List<String> closed = new ArrayList<>();
        harness.accept(StreamType.MESSAGE, cause -> closed.add("message: " + cause.getMessage()));
        harness.accept(StreamType.MSGAPP, cause -> closed.add("msgapp: " + cause.getMessage()));

        harness.peer.close();
        harness.peer.close();

        assertThat(closed)
                .containsExactlyInAnyOrder(
                        "message: peer 2 has been removed or closed", "msgapp: peer 2 has been removed or closed");
    }

    @Test
    void shouldRejectStreamWhenClosed() {
        List<String> closed = new ArrayList<>();
        harness.peer.close();

        assertThatThrownBy(() -> harness.accept(StreamType.MESSAGE, cause -> closed.add("closed")))
                .matches(FailureReason.CANCELED::matches)
                .hasMessage("peer 2 has been removed");
        assertThat(closed).as("stream must stay open for the error response").isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeliverUnknownMessageTypeOnlyWhenEnabled(boolean enabled) throws Exception {
        PeerHarness harness = new PeerHarness(config -> config.unknownTypes(enabled), false);
        Peer peer = harness.peer;
        StreamReceiver receiver = peer.streams()
                .accept(StreamType.MESSAGE, PeerParts.attachment(peer), new ScriptedInbound(), PeerHarness.MAX_SILENCE);
        // Message type 99 is undefined.
        Message unknown = Message.parseFrom(new byte[] {0x08, 99});

        try (LogLines lines = LogLines.named("dev.rafthttp.internal.health.PeerLog")) {
            receiver.receive(frames(unknown, heartbeat(1)));

            assertThat(lines.warnings())
                    .hasSize(enabled ? 0 : 1)
                    .allMatch(line -> line.startsWith("rejected type 99 "));
        }

        assertThat(harness.raft.processed()).hasSize(enabled ? 2 : 1).endsWith(fromPeer(heartbeat(1)));
        assertThat(receiver.delivered()).isEqualTo(enabled ? 2 : 1);
        assertThat(receiver.rejected()).isEqualTo(enabled ? 0 : 1);
        assertThat(peer.status().inboundDropped()).isEqualTo(enabled ? Map.of() : Map.of(DropReason.UNKNOWN_TYPE, 1L));
    }
}
