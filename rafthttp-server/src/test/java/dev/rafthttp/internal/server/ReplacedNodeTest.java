package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a request which began before the Raft node was replaced is rejected without a warning. */
class ReplacedNodeTest {
    private static final Message PROPOSAL = Frames.message(MessageType.MsgProp, 1);

    private final RecordingCallback raft = new RecordingCallback();
    private final LogLines log = LogLines.of(Rejections.class);
    private volatile Runnable whileStoring = () -> {};

    @TempDir
    private Path directory;

    private JettyRaftTransport transport;
    private DialingPeer peer;

    @BeforeEach
    void start() throws IOException {
        transport = JettyRaftTransport.builder(ReceivingMember.ID, new ClusterId(0xcafe))
                .unreachableTimeout(Timeouts.LONG)
                .listen("127.0.0.1", 0)
                .snapshotReceiver(new SnapshotReceiver() {
                    @Override
                    public Path directory() {
                        return directory;
                    }

                    @Override
                    public CompletionStage<Void> receive(
                            Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> next) {
                        whileStoring.run();
                        return next.apply(snapshot);
                    }
                })
                .build(raft);
        transport.addPeer(ReceivingMember.PEER, List.of(ClosedPort.URL));
        transport.start();
        peer = new DialingPeer(transport.urls().get(0));
    }

    @AfterEach
    void close() throws IOException {
        log.close();
        peer.close();
        transport.close();
    }

    private void replaceNode() {
        TransportInternals.of(transport).peers().replaceNode(PeerFixture.node(raft));
    }

    /** Replaces the node once the receiver has accepted the headers, sends the body, and returns the status. */
    private int sendAcrossReplacement(Request request, byte[] body) throws IOException {
        peer.send(request.with("Expect", "100-continue").bytes());
        assertThat(peer.readHeaders().status()).isEqualTo(100);
        replaceNode();
        peer.send(body);
        return peer.readResponse().status();
    }

    private static byte[] snapshot() {
        return new Frames(StreamType.MESSAGE).of(Frames.message(MessageType.MsgSnap, 1));
    }

    private static Request snapshotPost() {
        return new Request("POST", Protocol.SNAPSHOT_PATH).with("Content-Length", Integer.toString(snapshot().length));
    }

    @Test
    void shouldRejectSlowPost() throws IOException {
        byte[] body = PROPOSAL.toByteArray();

        assertThat(sendAcrossReplacement(Request.post(body.length), body)).isEqualTo(503);
        assertThat(raft.processed()).isEmpty();
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void shouldRejectSlowSnapshot() throws IOException {
        assertThat(sendAcrossReplacement(snapshotPost(), snapshot())).isEqualTo(503);
        assertThat(raft.processed()).isEmpty();
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void shouldRejectSnapshotWhenNodeIsReplacedWhileItIsStored() throws IOException {
        whileStoring = this::replaceNode;

        peer.send(snapshotPost().bytes());
        peer.send(snapshot());

        assertThat(peer.readResponse().status()).isEqualTo(503);
        assertThat(raft.processed()).isEmpty();
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void shouldRejectSlowBatch() throws IOException {
        peer.send(Request.firstBatch().bytes());
        assertThat(peer.readResponse().status()).isEqualTo(204);
        byte[] body = new Frames(StreamType.MESSAGE).of(PROPOSAL);

        assertThat(sendAcrossReplacement(Request.batch(0, body.length), body)).isEqualTo(409);
        assertThat(raft.processed()).isEmpty();
        assertThat(log.warnings()).isEmpty();
    }
}
