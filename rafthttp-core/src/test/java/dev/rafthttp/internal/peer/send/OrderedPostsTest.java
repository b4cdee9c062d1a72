package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.internal.peer.PeerBench.writtenTo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.PeerBench;
import dev.rafthttp.internal.peer.common.Extensions;
import dev.rafthttp.internal.peer.common.Incarnation;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a push peer's MsgApps stay in order while its msgapp lane falls back to posts and returns to a stream. */
class OrderedPostsTest {
    private final PeerBench bench = new PeerBench();
    private final ScriptedSink stream = new ScriptedSink();

    @BeforeEach
    void detach() {
        bench.failDials();
    }

    @Test
    void shouldPostOneAppendAtATimeWithoutDelayingHeartbeats() {
        bench.send(app(1), app(2), app(3), heartbeat(4));
        assertThat(bench.posted()).containsExactly("MsgApp 1", "MsgHeartbeat 4");

        bench.poster.outcome(0).delivered();

        assertThat(bench.posted()).containsExactly("MsgApp 1", "MsgHeartbeat 4", "MsgApp 2");
    }

    @Test
    void shouldNotUseMessageStreamForAppends() {
        bench.attach(StreamType.MESSAGE, stream);

        bench.send(app(1), heartbeat(2));

        assertThat(bench.posted()).containsExactly("MsgApp 1");
        assertThat(writtenTo(stream)).containsExactly("MsgHeartbeat 2");
    }

    @Test
    void shouldKeepAppendsWhenAnotherDialFails() {
        bench.send(app(1), app(2));

        bench.failDials();
        bench.poster.outcome(0).delivered();

        assertThat(bench.posted()).containsExactly("MsgApp 1", "MsgApp 2");
    }

    @Test
    void shouldWriteToNewStreamOnlyWhenPostHasEnded() {
        bench.send(app(1), app(2));
        bench.attach(StreamType.MSGAPP, stream);
        bench.send(app(3));
        assertThat(bench.status(Lane.MSGAPP).sent()).isZero();

        bench.poster.outcome(0).delivered();
        bench.settle();

        assertThat(bench.posted()).containsExactly("MsgApp 1");
        assertThat(bench.status(Lane.MSGAPP).sent()).isEqualTo(2);
    }

    @Test
    void shouldKeepStreamAliveAndThenAbortPostWhenItGetsNoResponse() {
        bench.peer.start();
        bench.send(app(1));
        bench.poster.outcome(0).abortable(bench.poster.outcome(0)::failed);
        bench.attach(StreamType.MSGAPP, stream);

        bench.send(app(2));
        bench.pass(900);
        assertThat(stream.bytes()).as("link heartbeats").containsOnly(0);
        assertThat(bench.status(Lane.PIPELINE).inDoubt()).isZero();

        bench.pass(300);

        assertThat(bench.status(Lane.PIPELINE).inDoubt()).isOne();
        assertThat(bench.status(Lane.MSGAPP).sent()).isOne();
    }

    @Test
    void shouldKeepQueueOfAttachedStreamWhenAnotherPostFails() {
        bench.send(app(1), heartbeat(2), app(3));
        bench.attach(StreamType.MSGAPP, stream);

        bench.poster.outcome(1).failed(new IOException("connection reset"));
        bench.poster.outcome(0).delivered();
        bench.settle();

        assertThat(bench.status(Lane.MSGAPP).sent()).isOne();
    }

    @Test
    void shouldKeepQueueOfAttachedStreamWhenPostCannotConnect() {
        bench.peer.incarnationAnnounced(stream.reader());
        bench.send(app(1), app(2));
        bench.attach(StreamType.MSGAPP, stream);

        bench.peer.incarnationAnnounced(null);
        bench.poster.outcome(0).failed(new IOException("cannot connect"));
        bench.settle();

        assertThat(bench.status(Lane.MSGAPP).sent()).isOne();
    }

    @Test
    void shouldKeepOnlyAppendsForNewIncarnationWhenPeerHasRestarted() {
        bench.peer.incarnationAnnounced(new Incarnation("old", 0));
        bench.send(app(1), app(2));
        bench.peer.incarnationAnnounced(stream.reader());
        bench.attach(StreamType.MSGAPP, stream);
        bench.send(app(3), app(4));

        bench.poster.outcome(0).failed(new IOException("connection reset"));
        bench.settle();

        assertThat(bench.status(Lane.MSGAPP).sent()).isEqualTo(2);
        assertThat(bench.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 1L));
    }

    @Test
    void shouldNotDelayOtherGroupsWhenPostIsPending() {
        bench.send(app(1), app(2));
        Extensions groups = Extensions.offer(PeerFixture.config(config -> config.groups(true)), true);
        bench.peer.attach(StreamType.MSGAPP, stream, groups, null);

        bench.peer.send(new Envelope(PeerBench.ID, 7, app(3)));
        bench.settle();

        assertThat(bench.status(Lane.MSGAPP).sent()).isOne();
        assertThat(bench.status(Lane.MSGAPP).queuedMessages()).isOne();
    }

    @Test
    void shouldStopWaitingWhenPostIsQueuedBehindPostsThatHang() {
        bench.peer.start();
        while (bench.status(Lane.PIPELINE).queuedMessages() == 0) {
            bench.send(app(1).toBuilder().setType(MessageType.MsgProp).build());
        }
        bench.send(app(2), app(3));
        bench.attach(StreamType.MSGAPP, stream);

        bench.pass(1200);
        bench.poster.outcome(0).delivered();
        bench.poster.outcome(1).delivered();

        assertThat(bench.status(Lane.MSGAPP).sent()).isOne();
        assertThat(bench.posted()).doesNotContain("MsgApp 2");
    }

    @Test
    void shouldDropWaitingAppendsWhenPostFails() {
        bench.send(app(1), app(2), app(3));

        bench.poster.outcome(0).failed(new IOException("connection reset"));

        assertThat(bench.posted()).containsExactly("MsgApp 1");
        assertThat(bench.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 2L));
    }

    @Test
    void shouldDropWaitingAppendsWhenPeerHasRestarted() {
        bench.peer.incarnationAnnounced(new Incarnation("a", 0));
        bench.send(app(1), app(2));

        bench.peer.incarnationAnnounced(new Incarnation("b", 0));
        bench.attach(StreamType.MSGAPP, stream);
        bench.poster.outcome(0).rejected(new PeerUnreachableException("outcome unknown"));
        bench.settle();

        assertThat(bench.status(Lane.MSGAPP).sent()).isZero();
        assertThat(bench.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 1L));
    }

    @Test
    void shouldCountPostAsInDoubtWhenPeerIsRemoved() {
        bench.send(app(1));
        bench.poster.outcome(0).abortable(bench.poster.outcome(0)::failed);

        bench.peer.close();

        assertThat(bench.status(Lane.PIPELINE).inDoubt()).isOne();
    }

    @Test
    void shouldDropWaitingAppendsWhenUnknownIncarnationMayHaveRestarted() {
        bench.send(app(1), app(2));
        bench.failDials();

        bench.attach(StreamType.MSGAPP, stream);
        bench.send(app(3));
        bench.poster.outcome(0).failed(new IOException("timed out"));
        bench.settle();

        assertThat(bench.status(Lane.MSGAPP).sent()).isOne();
        assertThat(bench.status(Lane.MSGAPP).dropped()).containsExactly(entry(DropReason.STREAM_LOST, 1L));
    }
}
