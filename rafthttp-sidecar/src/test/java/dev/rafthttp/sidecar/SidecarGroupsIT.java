package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.session.Loss;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.NodeSocket;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests multiple groups over one pair of sidecars. Replica 1 is on member a, and replica 2 on member b. */
class SidecarGroupsIT extends SidecarPair {

    private static final Message HEARTBEAT = Message.newBuilder()
            .setType(MessageType.MsgHeartbeat)
            .setFrom(1)
            .setTo(2)
            .setTerm(3)
            .build();
    private static final Message SNAPSHOT = HEARTBEAT.toBuilder()
            .setType(MessageType.MsgSnap)
            .setSnapshot(Snapshot.newBuilder()
                    .setMetadata(SnapshotMetadata.newBuilder().setTerm(3).setIndex(9)))
            .build();

    @BeforeEach
    void startSidecars() throws IOException {
        a();
        b();
        awaitStreams();
    }

    private static Envelope inGroup(long group, Message message) {
        return new Envelope(Sidecars.B, group, message);
    }

    private void sendAll(Envelope... envelopes) throws IOException {
        sender().sendAll(List.of(envelopes));
    }

    private void awaitReceived(long count) {
        await().atMost(AWAIT_TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> firstPeerOf(nodeB).get("received").getAsLong() >= count);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void shouldCountGroupsInStatusButNotLabelMetricsByGroup() throws Exception {
        sendAll(inGroup(7002, HEARTBEAT.toBuilder().setType(MessageType.MsgProp).build()));

        await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> {
            sendAll(inGroup(7001, HEARTBEAT), inGroup(7002, HEARTBEAT));
            assertThat(json(get(nodeA.resolve("/v1/status")))
                            .getAsJsonObject("raft")
                            .get("groups")
                            .toString())
                    .contains("\"count\":2");
        });
        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(get(nodeA.resolve("/metrics")).body())
                        .containsPattern(
                                "rafthttp_sent_messages_total\\{[^}]*lane=\"msgapp\"[^}]*type=\"MsgProp\"[^}]*} 1")
                        .doesNotContain("group=\""));
    }

    @ParameterizedTest
    @ValueSource(longs = {7, -1})
    void shouldDeliverMessageWithGroupAndSendingMember(long group) throws Exception {
        sendAll(inGroup(group, HEARTBEAT));

        assertThat(receiver().nextEnvelope()).isEqualTo(new Envelope(Sidecars.A, group, HEARTBEAT));
    }

    @Test
    void shouldBufferTenThousandHeartbeatsWhenNodeIsStalled() throws Exception {
        sendAll(LongStream.rangeClosed(1, 10_000)
                .mapToObj(group -> inGroup(group, HEARTBEAT))
                .toArray(Envelope[]::new));

        awaitReceived(10_000);
        Set<Long> groups = new HashSet<>();
        for (int i = 0; i < 10_000; i++) {
            Envelope envelope = receiver().nextEnvelope();
            assertThat(envelope.message()).isEqualTo(HEARTBEAT);
            groups.add(envelope.group());
        }
        assertThat(groups).hasSize(10_000);
    }

    @Test
    void shouldDropOnlyMessagesOfFloodingGroup() throws Exception {
        Message append = HEARTBEAT.toBuilder().setType(MessageType.MsgApp).build();
        Message large = append.toBuilder()
                .setContext(ByteString.copyFrom(new byte[1 << 20]))
                .build();
        long sent = 0;
        // Node b is not reading, so these messages eventually exceed the queue limit for the group.
        while (!firstPeerOf(nodeB).toString().contains("backlog_full")) {
            // Send one at a time: both sidecars share this JVM's memory budget, so a could otherwise drop one too.
            sendAll(inGroup(7, large));
            awaitReceived(++sent);
        }

        Loss loss = sender().nextLoss(DropReason.BACKLOG_FULL);
        assertThat(loss.getMember()).isEqualTo(Sidecars.B.value());
        assertThat(loss.getGroupsList()).containsExactly(7L);
        sendAll(inGroup(8, append), inGroup(9, HEARTBEAT));
        awaitReceived(sent + 2);
        Set<Long> groups = new HashSet<>();
        while (groups.size() < 3) {
            groups.add(receiver().nextEnvelope().group());
        }
        assertThat(groups).containsOnly(7L, 8L, 9L);
    }

    @Test
    void shouldKeepSnapshotsOfGroupsApartWhenTheyQueueBehindRateLimit() throws Exception {
        setSnapshotRate(32 << 10);
        List<NodeSocket> transfers = new ArrayList<>();
        for (int group = 1; group <= 40; group++) {
            transfers.add(sender().sendSnapshot(inGroup(group, SNAPSHOT), new ByteArrayInputStream(dataOf(group))));
        }
        setSnapshotRate(0);

        for (int i = 0; i < transfers.size(); i++) {
            SnapshotOffer offer = receiver().nextOffer();
            ByteArrayOutputStream data = new ByteArrayOutputStream();
            receiver().fetch(offer, data, "");
            assertThat(data.toByteArray()).isEqualTo(dataOf(offer.getMessage().getGroup()));
        }
        for (NodeSocket transfer : transfers) {
            assertThat(TestNode.result(transfer)).isEmpty();
        }
    }

    private static byte[] dataOf(long group) {
        return utf8(("of " + group).repeat(8 << 10));
    }
}
