package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.proposal;
import static dev.rafthttp.fixture.TestMessages.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.receive.StreamOrigin;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.Incarnation;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that queued messages are sent only to the incarnation for which they were queued. */
class RestartedPeerTest {
    private static @Nullable Incarnation incarnation(@Nullable String header) {
        return Incarnation.of(name -> header);
    }

    private static ScriptedSink sink(@Nullable String reader) {
        return new ScriptedSink().readBy(incarnation(reader));
    }

    @ParameterizedTest
    @CsvSource({"a, b", "a, a.1", "a,", ", a", ","})
    void shouldDropQueueWhenRestartedReaderReplacesStream(@Nullable String before, @Nullable String after) {
        PeerHarness harness = new PeerHarness(builder -> builder, Dialect.ETCD, false);
        harness.peer.streams().attach(StreamType.MESSAGE, sink(before).completeManually(), false);
        harness.send(proposal(1), proposal(2));
        ScriptedSink next = sink(after);

        harness.peer.streams().attach(StreamType.MESSAGE, next, false);
        harness.send(proposal(3));
        harness.settle();

        assertThat(PeerHarness.writtenTo(next)).containsExactly("MsgProp 3");
        assertThat(harness.status(Lane.MESSAGE).dropped()).isEqualTo(Map.of(DropReason.STREAM_LOST, 1L));
        assertThat(harness.raft.unreachable()).contains(PeerHarness.ID);
    }

    @ParameterizedTest
    @CsvSource({"PUSH, a, a, 1", "PUSH, a, a.1, 0", "PUSH, a, b, 0", "ETCD, a, a, 1", "ETCD, a, b, 0", "ETCD, , , 1"})
    void shouldKeepQueueDuringRenewalUnlessReaderHasRestarted(
            Dialect dialect, @Nullable String before, @Nullable String after, int written) {
        PeerHarness harness = new PeerHarness(builder -> builder, dialect, false);
        OutboundStream old = harness.peer.streams().attach(StreamType.MESSAGE, sink(before), dialect == Dialect.PUSH);
        old.finish();
        old.responseEnded(new IOException("unexpected end"));
        harness.send(proposal(1));
        ScriptedSink next = sink(after);

        harness.peer.streams().attach(StreamType.MESSAGE, next, dialect == Dialect.PUSH);
        harness.settle();

        assertThat(PeerHarness.writtenTo(next)).hasSize(written);
    }

    @ParameterizedTest
    @EnumSource
    void shouldDropQueuedPostsWhenPeerAnnouncesAnotherIncarnation(Dialect dialect) {
        PeerHarness harness = new PeerHarness(builder -> builder, dialect, true);
        harness.peer.identity().incarnationAnnounced(incarnation("a"));
        harness.send(snapshot(1), snapshot(2), snapshot(3), snapshot(4));

        harness.peer.identity().incarnationAnnounced(incarnation("a.1"));
        harness.poster.outcome(0).rejected(PeerException.unreachable("outcome unknown"));
        harness.settle();

        assertThat(harness.posted()).containsExactly("MsgSnap 1", "MsgSnap 2", "MsgSnap 3");
        assertThat(harness.status(Lane.PIPELINE).dropped()).containsEntry(DropReason.STREAM_LOST, 1L);
    }

    @Test
    void shouldAddressPostsToRestartedPeerWhenItRequestsStream() {
        PeerHarness harness = new PeerHarness(builder -> builder, Dialect.ETCD, false);
        harness.peer.identity().incarnationAnnounced(incarnation("a"));

        harness.peer.streams().attach(StreamType.MESSAGE, sink("b"), false);

        assertThat(harness.peer.identity().incarnation()).hasToString("b");
    }

    @ParameterizedTest
    @CsvSource({"a, a, true", "a, a.1, true", "a, b, false", "b, b, true"})
    void shouldCloseStreamToProcessWhenItsSuccessorDials(String reader, String dialer, boolean staysAttached) {
        PeerHarness harness = new PeerHarness();
        harness.peer.identity().claimStream(StreamType.MESSAGE, new StreamOrigin("host", 1, "", incarnation("a")));
        harness.peer.streams().attach(StreamType.MESSAGE, sink(reader), true);

        harness.peer.identity().claimStream(StreamType.MESSAGE, new StreamOrigin("host", 2, "", incarnation(dialer)));
        harness.send(proposal(1));
        harness.settle();

        assertThat(harness.status(Lane.MESSAGE).attached()).isEqualTo(staysAttached);
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isEqualTo(staysAttached ? 0 : 1);
    }

    @Test
    void shouldIgnoreLateResponseFromEarlierNode() {
        PeerHarness harness = new PeerHarness();

        harness.peer.identity().incarnationAnnounced(incarnation("a.2"));
        harness.peer.identity().incarnationAnnounced(incarnation("a.1"));

        assertThat(harness.peer.identity().incarnation()).hasToString("a.2");
    }
}
