package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.internal.peer.PeerHarness.writtenTo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.peer.common.Extensions;
import dev.rafthttp.internal.peer.common.Incarnation;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a push peer's MsgApps stay in order while its msgapp lane falls back to posts and returns to a stream. */
class OrderedPostsTest {
    private final PeerHarness harness = new PeerHarness();
    private final ScriptedSink stream = new ScriptedSink();

    @BeforeEach
    void detach() {
        harness.failDials();
    }

    @Test
    void shouldPostOneAppendAtATimeWithoutDelayingHeartbeats() {
        harness.send(app(1), app(2), app(3), heartbeat(4));
        assertThat(harness.posted()).containsExactly("MsgApp 1", "MsgHeartbeat 4");

        harness.poster.outcome(0).delivered();

        assertThat(harness.posted()).containsExactly("MsgApp 1", "MsgHeartbeat 4", "MsgApp 2");
    }

    @Test
    void shouldEndWatchWhenLaneQueueIsDiscarded() {
        BooleanSupplier isSendable = harness.peer.watchQueue(Envelope.of(app(1)));
        harness.failDials();
        assertThat(isSendable.getAsBoolean()).isTrue();

        harness.attach(StreamType.MSGAPP, stream).close(new IOException("reset"));
        harness.failDials();

        assertThat(isSendable.getAsBoolean()).isFalse();
    }

    @Test
    void shouldNotUseMessageStreamForAppends() {
        harness.attach(StreamType.MESSAGE, stream);

        harness.send(app(1), heartbeat(2));

        assertThat(harness.posted()).containsExactly("MsgApp 1");
        assertThat(writtenTo(stream)).containsExactly("MsgHeartbeat 2");
    }

    @Test
    void shouldKeepAppendsWhenAnotherDialFails() {
        harness.send(app(1), app(2));

        harness.failDials();
        harness.poster.outcome(0).delivered();

        assertThat(harness.posted()).containsExactly("MsgApp 1", "MsgApp 2");
    }

    @Test
    void shouldWriteToNewStreamOnlyWhenPostHasEnded() {
        harness.send(app(1), app(2));
        harness.attach(StreamType.MSGAPP, stream);
        harness.send(app(3));
        assertThat(harness.status(Lane.MSGAPP).sent()).isZero();

        harness.poster.outcome(0).delivered();
        harness.settle();

        assertThat(harness.posted()).containsExactly("MsgApp 1");
        assertThat(harness.status(Lane.MSGAPP).sent()).isEqualTo(2);
    }

    @Test
    void shouldKeepStreamAliveAndThenAbortPostWhenItGetsNoResponse() {
        harness.peer.start();
        harness.send(app(1));
        harness.poster.outcome(0).abortable(harness.poster.outcome(0)::failed);
        harness.attach(StreamType.MSGAPP, stream);

        harness.send(app(2));
        harness.pass(900);
        assertThat(stream.bytes()).as("link heartbeats").containsOnly(0);
        assertThat(harness.status(Lane.PIPELINE).inDoubt()).isZero();

        harness.pass(300);

        assertThat(harness.status(Lane.PIPELINE).inDoubt()).isOne();
        assertThat(harness.status(Lane.MSGAPP).sent()).isOne();
    }

    @Test
    void shouldKeepQueueOfAttachedStreamWhenAnotherPostFails() {
        harness.send(app(1), heartbeat(2), app(3));
        harness.attach(StreamType.MSGAPP, stream);

        harness.poster.outcome(1).failed(new IOException("connection reset"));
        harness.poster.outcome(0).delivered();
        harness.settle();

        assertThat(harness.status(Lane.MSGAPP).sent()).isOne();
    }

    @Test
    void shouldKeepQueueOfAttachedStreamWhenPostCannotConnect() {
        harness.peer.identity().incarnationAnnounced(stream.reader());
        harness.send(app(1), app(2));
        harness.attach(StreamType.MSGAPP, stream);

        harness.peer.identity().incarnationAnnounced(null);
        harness.poster.outcome(0).failed(new IOException("cannot connect"));
        harness.settle();

        assertThat(harness.status(Lane.MSGAPP).sent()).isOne();
    }

    @Test
    void shouldKeepOnlyAppendsForNewIncarnationWhenPeerHasRestarted() {
        harness.peer.identity().incarnationAnnounced(new Incarnation("old", 0));
        harness.send(app(1), app(2));
        harness.peer.identity().incarnationAnnounced(stream.reader());
        harness.attach(StreamType.MSGAPP, stream);
        harness.send(app(3), app(4));

        harness.poster.outcome(0).failed(new IOException("connection reset"));
        harness.settle();

        assertThat(harness.status(Lane.MSGAPP).sent()).isEqualTo(2);
        assertThat(harness.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 1L));
    }

    @Test
    void shouldNotDelayOtherGroupsWhenPostIsPending() {
        harness.send(app(1), app(2));
        Extensions groups = Extensions.offer(PeerFixture.config(config -> config.groups(true)), true);
        harness.peer.streams().attach(StreamType.MSGAPP, stream, groups, null);

        harness.peer.send(new Envelope(PeerHarness.ID, 7, app(3)));
        harness.settle();

        assertThat(harness.status(Lane.MSGAPP).sent()).isOne();
        assertThat(harness.status(Lane.MSGAPP).queuedMessages()).isOne();
    }

    @Test
    void shouldStopWaitingWhenPostIsQueuedBehindPostsThatHang() {
        harness.peer.start();
        while (harness.status(Lane.PIPELINE).queuedMessages() == 0) {
            harness.send(app(1).toBuilder().setType(MessageType.MsgProp).build());
        }
        harness.send(app(2), app(3));
        harness.attach(StreamType.MSGAPP, stream);

        harness.pass(1200);
        harness.poster.outcome(0).delivered();
        harness.poster.outcome(1).delivered();

        assertThat(harness.status(Lane.MSGAPP).sent()).isOne();
        assertThat(harness.posted()).doesNotContain("MsgApp 2");
    }

    @Test
    void shouldDropWaitingAppendsWhenPostFails() {
        harness.send(app(1), app(2), app(3));

        harness.poster.outcome(0).failed(new IOException("connection reset"));

        assertThat(harness.posted()).containsExactly("MsgApp 1");
        assertThat(harness.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 2L));
    }

    @Test
    void shouldDropWaitingAppendsWhenPeerHasRestarted() {
        harness.peer.identity().incarnationAnnounced(new Incarnation("a", 0));
        harness.send(app(1), app(2));

        harness.peer.identity().incarnationAnnounced(new Incarnation("b", 0));
        harness.attach(StreamType.MSGAPP, stream);
        harness.poster.outcome(0).rejected(new PeerUnreachableException("outcome unknown"));
        harness.settle();

        assertThat(harness.status(Lane.MSGAPP).sent()).isZero();
        assertThat(harness.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 1L));
    }

    @Test
    void shouldCountPostAsInDoubtWhenPeerIsRemoved() {
        harness.send(app(1));
        harness.poster.outcome(0).abortable(harness.poster.outcome(0)::failed);

        harness.peer.close();

        assertThat(harness.status(Lane.PIPELINE).inDoubt()).isOne();
    }

    @Test
    void shouldDropWaitingAppendsWhenUnknownIncarnationMayHaveRestarted() {
        harness.send(app(1), app(2));
        harness.failDials();

        harness.attach(StreamType.MSGAPP, stream);
        harness.send(app(3));
        harness.poster.outcome(0).failed(new IOException("timed out"));
        harness.settle();

        assertThat(harness.status(Lane.MSGAPP).sent()).isOne();
        assertThat(harness.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 1L));
    }
}
