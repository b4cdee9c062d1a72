package dev.rafthttp.internal.peer.receive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that streams and backlogs deliver only to the node that was attached when they began. */
class AttachmentTest {
    private final PeerFixture fixture = new PeerFixture();
    private final PeerEnvironment environment = fixture.environment();
    private final Peer peer =
            new Peer(environment, PeerHarness.ID, List.of(PeerHarness.URL), Dialect.PUSH, false, new ScriptedPoster());
    private final Attachment first = environment.node().attachment();
    private final RecordingCallback next = new RecordingCallback();

    private void propose(Attachment attachment, long group, long number) {
        Envelope envelope = new Envelope(PeerHarness.ID, group, TestMessages.fromPeer(TestMessages.proposal(number)));
        PeerParts.inbox(peer).take(attachment, group == Envelope.NO_GROUP ? Lane.MESSAGE : Lane.MSGAPP, envelope);
    }

    @Test
    void shouldCloseStreamThatWasRequestedBeforeNodeWasReplaced() {
        environment.node().replace(PeerFixture.node(next));
        peer.streams().nodeReplaced();

        StreamReceiver stream =
                peer.streams().accept(StreamType.MESSAGE, first, new ScriptedInbound(), PeerHarness.MAX_SILENCE);

        assertThat(stream.isClosed()).isTrue();
    }

    @Test
    void shouldRejectMessagesUntilStreamOfDetachedNodeIsClosed() {
        StreamReceiver stream =
                peer.streams().accept(StreamType.MESSAGE, first, new ScriptedInbound(), PeerHarness.MAX_SILENCE);
        environment.node().replace(PeerFixture.node(next));

        stream.receive(PeerHarness.frames(TestMessages.heartbeat(1), TestMessages.proposal(2)));

        assertThat(stream.rejected()).isEqualTo(2);
        assertThat(next.processed()).isEmpty();
        assertThat(fixture.raft.processed()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {Envelope.NO_GROUP, 7})
    void shouldNeitherDeliverNorWaitForBacklogOfDetachedNode(long group) {
        fixture.raft.backpressure().holdWhen(message -> true);
        propose(first, group, 1);
        propose(first, group, 2);
        environment.node().replace(PeerFixture.node(next));
        peer.streams().nodeReplaced();

        propose(first, group, 3);
        propose(environment.node().attachment(), group, 4);
        propose(first, group, 5);

        assertThat(next.processed()).map(TestMessages::label).containsExactly("MsgProp 4");
        fixture.raft.backpressure().release();
        fixture.executor.runAll();
        assertThat(next.processed()).hasSize(1);
        assertThat(fixture.raft.processed()).map(TestMessages::label).containsExactly("MsgProp 1");
    }
}
