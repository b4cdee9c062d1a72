package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a message reaches only the node process that was attached when the message was sent. */
class NodeAttachmentIT extends SidecarFixture {
    private static final long FRESH = 1_000_000;

    private void startBoth(Dialect dialect) {
        startWithoutNode(options(Sidecars.A, peerA, Sidecars.B, peerB, nodeA, dialect));
        startWithoutNode(options(Sidecars.B, peerB, Sidecars.A, peerA, nodeB, dialect));
    }

    private SidecarOptions options(MemberId member, URI own, MemberId other, URI others, URI node, Dialect dialect) {
        return new SidecarOptions(
                Sidecars.cluster(member, own, List.of(new NodePeer(other, List.of(others), dialect))),
                TransportSettings.DEFAULT,
                ApiSettings.plain(node),
                Optional.empty(),
                Storage.in(directory.resolve(member.toString())),
                Optional.empty(),
                Duration.ofMillis(500),
                Experiment.NONE);
    }

    private static byte[] frame(MessageType type, long group, long index, int bytes) {
        Message message = Sidecars.message(index).toBuilder()
                .setType(type)
                .setContext(ByteString.copyFrom(new byte[bytes]))
                .build();
        return NodeFrames.toBytes(List.of(new Envelope(Sidecars.B, group, message)));
    }

    /** Sends new messages of the given type until one arrives, and returns the first message received. */
    private Message firstMessage(DataInputStream reader, MessageType type, long group) throws Exception {
        CompletableFuture<Message> first = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        reader.skipNBytes(NodeFrames.overhead(group) - Long.BYTES);
                        return next(reader);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                task -> new Thread(task).start());
        await().atMost(AWAIT_TIMEOUT).until(() -> {
            post(frame(type, group, FRESH, 0));
            return first.isDone();
        });
        return first.get();
    }

    private JsonObject lane(String name) throws Exception {
        return firstPeerOf(nodeA).getAsJsonObject("lanes").getAsJsonObject(name);
    }

    @ParameterizedTest
    @EnumSource
    void shouldReportUnreachableAndDropMessagesWhileNodeIsDetached(Dialect dialect) throws Exception {
        startBoth(dialect);
        DataInputStream old = attach(nodeB);
        awaitStreams();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));

        old.close();
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> !nodeStatus(nodeB).get("attached").getAsBoolean());
        await().atMost(AWAIT_TIMEOUT).until(() -> {
            post(frame(MessageType.MsgProp, 0, 1, 0));
            return lane("pipeline").toString().contains("no Raft node is attached");
        });

        assertThat(awaitEvent(events, "unreachable").get("peer").getAsString()).isEqualTo("b");
        assertThat(lane("pipeline").get("delivered").getAsLong()).isZero();
        assertThat(nodeStatus(nodeB).get("waitingMessages").getAsInt()).isZero();
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> lane("pipeline").get("inFlight").getAsInt()
                                + lane("pipeline").get("queuedMessages").getAsInt()
                        == 0);
        assertThat(firstMessage(attach(nodeB), MessageType.MsgProp, 0).getIndex())
                .isEqualTo(FRESH);
    }

    @Test
    void shouldShowPeerAsInactiveUntilNodeAttaches() throws Exception {
        startBoth(Dialect.PUSH);
        await().atMost(AWAIT_TIMEOUT).until(() -> lane("message").toString().contains("no Raft node is attached"));
        assertThat(firstPeerOf(nodeA).has("activeSince")).isFalse();

        attach(nodeB);

        await().atMost(AWAIT_TIMEOUT).until(() -> firstPeerOf(nodeA).has("activeSince"));
    }

    /**
     * The backlog fills the inbox, the receiver's transport and the socket buffers. For ungrouped messages, it also
     * fills the sender's queue.
     */
    @ParameterizedTest
    @CsvSource({"PUSH, MsgApp, 0", "PUSH, MsgProp, 0", "PUSH, MsgApp, 7", "ETCD, MsgApp, 0", "ETCD, MsgProp, 0"})
    void shouldDiscardBacklogWhenStalledNodeIsReplaced(Dialect dialect, MessageType type, long group) throws Exception {
        startBoth(dialect);
        attach(nodeB);
        awaitStreams();
        byte[] stale = frame(type, group, 1, 1 << 20);
        boolean backsUpToSender = type == MessageType.MsgApp && group == 0;
        await().atMost(AWAIT_TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
            post(stale);
            return backsUpToSender
                    ? nodeStatus(nodeB).get("backpressured").getAsInt() > 0
                            && lane("msgapp").get("queuedMessages").getAsInt() > 10
                    : firstPeerOf(nodeB).toString().contains("_full");
        });

        DataInputStream replacement = attach(nodeB);

        assertThat(firstMessage(replacement, type, group).getIndex()).isEqualTo(FRESH);
        assertThat(nodeStatus(nodeB).get("discarded").getAsLong()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1 << 20})
    void shouldFailUnreadSnapshotWhenNodeIsReplaced(int bytes) throws Exception {
        startBoth(Dialect.PUSH);
        attach(nodeB);
        awaitStreams();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));
        post(frame(MessageType.MsgApp, 0, 1, 24 << 20));
        await().atMost(AWAIT_TIMEOUT).until(() -> nodeStatus(nodeB).get("taken").getAsInt() == 1);
        post(Sidecars.frame(Sidecars.snapshot(bytes)));
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> nodeStatus(nodeB).get("waitingMessages").getAsInt() == 1);

        DataInputStream replacement = attach(nodeB);

        assertThat(awaitEvent(events, "snapshot-status").get("status").getAsString())
                .isEqualTo("failure");
        assertThat(firstMessage(replacement, MessageType.MsgApp, 0).getIndex()).isEqualTo(FRESH);
    }

    @Test
    void shouldFailUploadWhenNodeIsReplacedDuringTransfer() throws Exception {
        startBoth(Dialect.PUSH);
        attach(nodeB);
        BufferedReader sent = lines(nodeA.resolve("/v1/events"));
        BufferedReader received = lines(nodeB.resolve("/v1/events"));
        request(
                "PUT",
                nodeA.resolve("/v1/snapshot-rate"),
                "application/json",
                "{\"bytesPerSecond\":32768}".getBytes(StandardCharsets.UTF_8));
        post(Sidecars.frame(Sidecars.snapshot(8 << 20)));
        awaitEvent(received, "snapshot-receiving");

        attach(nodeB);

        assertThat(awaitEvent(sent, "snapshot-status").toString()).contains("failure", "the Raft node has detached");
    }
}
