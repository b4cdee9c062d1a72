package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.NodeSocket;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies that a message reaches only the node process that was attached when the message was sent. */
class NodeAttachmentIT extends SidecarPair {
    private static final long FRESH = 1_000_000;

    private void startBoth(Dialect dialect) throws IOException {
        a(withDialect(optionsOfA(), dialect));
        start(withDialect(optionsOfB(), dialect));
    }

    private void send(MessageType type, long group, long index, int bytes) throws IOException {
        sender().sendAll(List.of(new Envelope(
                Sidecars.B,
                group,
                padded(index, bytes).toBuilder().setType(type).build())));
    }

    /** Sends new messages of the given type until one arrives, and returns the first message received. */
    private Message firstMessage(TestNode node, MessageType type, long group) throws Exception {
        FutureTask<Message> first = new FutureTask<>(node::nextMessage);
        new Thread(first).start();
        await().atMost(AWAIT_TIMEOUT).until(() -> {
            send(type, group, FRESH, 0);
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
        String used = dialect == Dialect.PUSH ? "message" : "pipeline";
        startBoth(dialect);
        TestNode old = attach(optionsOfB());
        awaitStreams();

        old.close();
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> !nodeStatus(nodeB).get("attached").getAsBoolean());
        await().atMost(AWAIT_TIMEOUT).until(() -> {
            send(MessageType.MsgProp, 0, 1, 0);
            return lane(used).toString().contains("no Raft node is attached");
        });

        assertThat(sender().next(ToNode.FrameCase.LOSS).getLoss().getMember()).isEqualTo(Sidecars.B.value());
        assertThat(lane(used).get("delivered").getAsLong()).isZero();
        assertThat(nodeStatus(nodeB).get("waitingMessages").getAsInt()).isZero();
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> lane(used).get("inFlight").getAsInt()
                                + lane(used).get("queuedMessages").getAsInt()
                        == 0);
        assertThat(firstMessage(attach(optionsOfB()), MessageType.MsgProp, 0).getIndex())
                .isEqualTo(FRESH);
    }

    @Test
    void shouldDeliverFirstResponseWhenNodeOfRemoteIsReplaced() throws Exception {
        b(withPeers(optionsOfB(), List.of()));
        start(optionsOfA());
        for (long node = 1; node <= 3; node++) {
            try (TestNode remote = attach(optionsOfA())) {
                // A new node adds its peers again, which opens new streams.
                assertThat(remote.setMembers()).isEmpty();
                sync(remote);
                awaitStreams();

                receiver().send(reply(node));

                assertThat(remote.nextMessage()).isEqualTo(reply(node));
            }
        }
    }

    @Test
    void shouldShowPeerAsInactiveUntilNodeAttaches() throws Exception {
        startBoth(Dialect.PUSH);
        await().atMost(AWAIT_TIMEOUT).until(() -> lane("message").toString().contains("no Raft node is attached"));
        assertThat(firstPeerOf(nodeA).has("activeSince")).isFalse();

        attach(optionsOfB());

        await().atMost(AWAIT_TIMEOUT).until(() -> firstPeerOf(nodeA).has("activeSince"));
    }

    /**
     * The backlog fills the node's queue, the receiver's transport and the socket buffers. For ungrouped messages, it
     * also fills the sender's queue.
     */
    @ParameterizedTest
    @CsvSource({"PUSH, MsgApp, 0", "PUSH, MsgProp, 0", "PUSH, MsgApp, 7", "ETCD, MsgApp, 0", "ETCD, MsgProp, 0"})
    void shouldDiscardBacklogWhenStalledNodeIsReplaced(Dialect dialect, MessageType type, long group) throws Exception {
        startBoth(dialect);
        attach(optionsOfB());
        awaitStreams();
        boolean backsUpToSender = type == MessageType.MsgApp && group == 0;
        await().atMost(AWAIT_TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
            for (int i = 0; i < 8; i++) {
                send(type, group, 1, 1 << 20);
            }
            return backsUpToSender
                    ? nodeStatus(nodeB).get("backpressured").getAsInt() > 0
                            && lane("msgapp").get("queuedMessages").getAsInt() > 10
                    : firstPeerOf(nodeB).toString().contains("_full");
        });

        TestNode replacement = attach(optionsOfB());

        assertThat(firstMessage(replacement, type, group).getIndex()).isEqualTo(FRESH);
        assertThat(nodeStatus(nodeB).get("discarded").getAsLong()).isPositive();
    }

    /** A child process that has inherited the socket keeps it open after the node was killed. */
    @Test
    void shouldReportUnreachableAndFailSnapshotWhenNodeIsSilent() throws Exception {
        connect();
        NodeSocket transfer = sender().sendSnapshot(Envelope.of(Sidecars.snapshot(100)));
        receiver().nextOffer();

        receiver().silence();

        assertThat(receiver().goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_TIMEOUT);
        assertThat(TestNode.result(transfer)).contains("the Raft node has detached");
        await().atMost(AWAIT_TIMEOUT).until(() -> !firstPeerOf(nodeA).has("activeSince"));
        send(1, 1);
        assertThat(sender().next(ToNode.FrameCase.LOSS).getLoss().getMember()).isEqualTo(Sidecars.B.value());
    }

    @ParameterizedTest
    @EnumSource
    void shouldRejectPostThatBeganBeforeNodeAttached(Dialect dialect) throws Exception {
        startBoth(dialect);
        attach(optionsOfB());
        awaitStreams();
        Message proposal =
                Sidecars.message(1).toBuilder().setType(MessageType.MsgProp).build();
        String headers = "POST /raft HTTP/1.1\r\nHost: b\r\nX-Server-From: a\r\nX-Etcd-Cluster-ID: cafe\r\n"
                + "X-Server-Version: 3.6.0\r\nExpect: 100-continue\r\nContent-Length: " + proposal.getSerializedSize();
        try (RawConnection post = RawConnection.to(peerB)) {
            post.readTimeout(TIMEOUT);

            post.send(headers + "\r\n\r\n");
            assertThat(post.status()).isEqualTo(100);
            TestNode replacement = attach(optionsOfB());

            post.send(proposal.toByteArray());

            assertThat(post.status()).isEqualTo(503);
            assertThat(firstMessage(replacement, MessageType.MsgProp, 0).getIndex())
                    .isEqualTo(FRESH);
        }
    }

    @Override
    protected long sessionNanos() {
        return System.nanoTime();
    }
}
