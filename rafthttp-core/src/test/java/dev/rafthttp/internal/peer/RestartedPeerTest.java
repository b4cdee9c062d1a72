package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.proposal;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.common.Incarnation;
import dev.rafthttp.internal.peer.send.OutboundStream;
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
        PeerBench bench = new PeerBench(builder -> builder, Dialect.ETCD, false);
        bench.peer.attach(StreamType.MESSAGE, sink(before).completeManually(), false);
        bench.send(proposal(1), proposal(2));
        ScriptedSink next = sink(after);

        bench.peer.attach(StreamType.MESSAGE, next, false);
        bench.send(proposal(3));
        bench.settle();

        assertThat(PeerBench.writtenTo(next)).containsExactly("MsgProp 3");
        assertThat(bench.status(Lane.MESSAGE).dropped()).isEqualTo(Map.of(DropReason.STREAM_LOST, 1L));
        assertThat(bench.raft.unreachable()).contains(PeerBench.ID);
    }

    @ParameterizedTest
    @CsvSource({"PUSH, a, a, 1", "PUSH, a, a.1, 0", "PUSH, a, b, 0", "ETCD, a, a, 1", "ETCD, a, b, 0", "ETCD, , , 1"})
    void shouldKeepQueueDuringRenewalUnlessReaderHasRestarted(
            Dialect dialect, @Nullable String before, @Nullable String after, int written) {
        PeerBench bench = new PeerBench(builder -> builder, dialect, false);
        OutboundStream old = bench.peer.attach(StreamType.MESSAGE, sink(before), dialect == Dialect.PUSH);
        old.finish();
        old.responseEnded(new IOException("unexpected end"));
        bench.send(proposal(1));
        ScriptedSink next = sink(after);

        bench.peer.attach(StreamType.MESSAGE, next, dialect == Dialect.PUSH);
        bench.settle();

        assertThat(PeerBench.writtenTo(next)).hasSize(written);
    }

    @ParameterizedTest
    @EnumSource
    void shouldDropQueuedPostsWhenPeerAnnouncesAnotherIncarnation(Dialect dialect) {
        PeerBench bench = new PeerBench(builder -> builder, dialect, true);
        bench.peer.incarnationAnnounced(incarnation("a"));
        bench.send(proposal(1), proposal(2), proposal(3), proposal(4));

        bench.peer.incarnationAnnounced(incarnation("a.1"));
        bench.poster.outcome(0).rejected(new PeerUnreachableException("outcome unknown"));
        bench.settle();

        assertThat(bench.posted()).containsExactly("MsgProp 1", "MsgProp 2", "MsgProp 3");
        assertThat(bench.status(Lane.PIPELINE).dropped()).containsEntry(DropReason.STREAM_LOST, 1L);
    }

    @Test
    void shouldAddressPostsToRestartedPeerWhenItRequestsStream() {
        PeerBench bench = new PeerBench(builder -> builder, Dialect.ETCD, false);
        bench.peer.incarnationAnnounced(incarnation("a"));

        bench.peer.attach(StreamType.MESSAGE, sink("b"), false);

        assertThat(bench.peer.incarnation()).hasToString("b");
    }

    @Test
    void shouldIgnoreLateResponseFromEarlierNode() {
        PeerBench bench = new PeerBench();

        bench.peer.incarnationAnnounced(incarnation("a.2"));
        bench.peer.incarnationAnnounced(incarnation("a.1"));

        assertThat(bench.peer.incarnation()).hasToString("a.2");
    }
}
