package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecarclient.fixture.ScriptedSidecar;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SidecarClientTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final MemberId B = new MemberId(0xb);
    private static final MemberId C = new MemberId(0xd);
    private static final String FINISHED = "event: snapshot-status\ndata: {\"peer\":\"b\",\"status\":\"finish\"}\n\n";

    private final AtomicLong clock = new AtomicLong();
    private final long seed = System.nanoTime();
    private final Random random = new Random(seed);
    private final Raft raft = new Raft();
    private final Queue<WrongSidecarException> wrongSidecarErrors = new ConcurrentLinkedQueue<>();
    private final URI tcp = FreeUrls.next();
    private final List<AutoCloseable> running = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldPostSentMessagesAsFrames(boolean overUnixSocket) throws IOException {
        URI address = address(overUnixSocket);
        ScriptedSidecar sidecar = sidecar(address);
        SidecarClient client = connected(address);
        List<Message> messages = messages(500);

        messages.forEach(client::send);

        awaitPosted(sidecar, frames(messages));
        assertThat(sidecar.posts).hasValue(1);
        assertThat(client.dropped()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeliverMessagesInOrderWhenFramesAreFragmented(boolean overUnixSocket) throws IOException {
        URI address = address(overUnixSocket);
        ScriptedSidecar sidecar = sidecar(address);
        connected(address);
        List<Message> messages = messages(200);
        byte[] bytes = frames(messages);

        for (int from = 0; from < bytes.length; ) {
            int to = Math.min(bytes.length, from + 1 + random.nextInt(3000));
            sidecar.readers.get(0).write(Arrays.copyOfRange(bytes, from, to));
            from = to;
        }

        await().atMost(TIMEOUT).until(() -> raft.messages.size() == messages.size());
        assertThat(raft.messages).as("seed %d", seed).containsExactlyElementsOf(messages);
    }

    @Test
    void shouldSendTokenWithEveryRequest() {
        ScriptedSidecar sidecar = sidecar(tcp);
        connected(tcp);

        // Poll, because the sidecar may not have received the headers of the POST request yet.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(sidecar.authorizations)
                        .hasSizeGreaterThanOrEqualTo(6)
                        .containsOnly("Bearer secret"));
    }

    @Test
    void shouldFailPendingSnapshotsWhenEventsWereMissed() throws Exception {
        ScriptedSidecar sidecar = sidecar(tcp);
        SidecarClient client = connected(tcp);
        for (long index = 1; index <= 3; index++) {
            client.sendSnapshot(Envelope.of(snapshot(index)), InputStream.nullInputStream());
        }

        sidecar.events.get(0).write(FINISHED + "event: missed\ndata: {\"events\":1}\n\n");

        await().atMost(TIMEOUT).until(() -> raft.reports.size() == 3);
        assertThat(raft.reports).containsExactly("snapshot b FINISH", "snapshot b FAILURE", "snapshot b FAILURE");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldPostLargeSnapshotSeparatelyAndReportOnce(boolean isRead) throws IOException {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.counts = isRead ? sidecar.counts : "{}";
        SidecarClient client = connected(tcp);
        Message large = snapshot(1).toBuilder()
                .setContext(ByteString.copyFrom(new byte[1 << 20]))
                .build();

        client.send(large);

        awaitPosted(sidecar, frames(List.of(large)));
        await().atMost(TIMEOUT).until(() -> sidecar.posts.get() == 2);
        if (isRead) {
            sidecar.events.get(0).write(FINISHED);
        }
        await().atMost(TIMEOUT).until(() -> !raft.reports.isEmpty());
        sidecar.events.get(0).end();
        await().atMost(TIMEOUT).until(() -> sidecar.events.size() == 2 && raft.reports.contains("unreachable b"));
        assertThat(raft.reports).containsExactly(isRead ? "snapshot b FINISH" : "snapshot b FAILURE", "unreachable b");
    }

    @Test
    void shouldDeliverOtherMessagesWhenProposalIsBlocked() throws IOException {
        ScriptedSidecar sidecar = sidecar(tcp);
        connected(tcp);
        Message other = messages(1).get(0);

        sidecar.readers.get(0).write(frames(List.of(proposal(1), proposal(2), other)));

        await().atMost(TIMEOUT).until(() -> raft.messages.contains(other));
        assertThat(raft.messages).containsExactly(proposal(1), other);
        raft.leader.complete(null);
        await().atMost(TIMEOUT).until(() -> raft.messages.contains(proposal(2)));
    }

    @Test
    void shouldDiscardQueuedProposalsWhenSessionEnds() throws IOException {
        ScriptedSidecar sidecar = sidecar(tcp);
        SidecarClient client = connected(tcp);
        sidecar.readers.get(0).write(frames(List.of(proposal(1), proposal(2))));
        sidecar.readers.get(0).end();
        await().atMost(TIMEOUT).until(() -> sidecar.readers.size() == 2 && client.isConnected());

        raft.leader.complete(null);
        // Send an "unreachable" event and wait for its callback. The callback runs on the same thread that delivers
        // proposals, so any stale proposal would be delivered before it.
        sidecar.events.get(1).write("event: unreachable\ndata: {\"peer\":\"b\"}\n\n");

        await().atMost(TIMEOUT).until(() -> !raft.reports.isEmpty());
        assertThat(raft.messages).containsExactly(proposal(1));
    }

    @Test
    void shouldDiscardReceivedMessagesAfterProcessSuspension() throws IOException {
        ScriptedSidecar sidecar = sidecar(tcp);
        connected(tcp);

        clock.addAndGet(Session.MAX_SUSPENSION.toNanos());
        sidecar.readers.get(0).write(frames(List.of(proposal(1))));

        await().atMost(TIMEOUT).until(() -> sidecar.readers.size() == 2);
        assertThat(raft.messages).isEmpty();
    }

    @Test
    void shouldSendOverflowFrameWhenGroupBacklogIsFull() {
        ScriptedSidecar sidecar = sidecar(tcp);
        connected(tcp);

        sidecar.readers
                .get(0)
                .write(NodeFrames.toBytes(
                        Collections.nCopies(Outbox.MAX_MESSAGES + 2, new Envelope(B, 7, proposal(1)))));

        awaitPosted(sidecar, NodeFrames.overflow(7, B).array());
    }

    @Test
    void shouldSkipUndecodableMessageAndUnhandledSnapshot() throws IOException {
        ScriptedSidecar sidecar = sidecar(tcp);
        connected(tcp);
        List<Message> next = messages(1);
        ScriptedSidecar.StreamingResponse reader = sidecar.snapshotReaders.get(0);

        reader.write(new byte[] {0, 0, 0, 0, 0, 0, 0, 1, -1});
        reader.write(NodeFrames.separateData(8).array());
        reader.write(frames(List.of(snapshot(1), next.get(0))));

        await().atMost(TIMEOUT).until(() -> !raft.messages.isEmpty());
        assertThat(raft.messages).containsExactlyElementsOf(next);
        assertThat(sidecar.deleted).containsExactly("/v1/snapshots/7-1");
        assertThat(sidecar.readers)
                .singleElement()
                .extracting(each -> each.query)
                .isEqualTo(Optional.of("snapshot-data=inline"));
    }

    @Test
    void shouldHoldMessagesToNewPeerUntilUpdateSucceeds() throws Exception {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.active = List.of(B);
        SidecarClient client = connected(tcp);
        Message toKnown = messages(1).get(0);
        Message toNew = toKnown.toBuilder().setTo(C.value()).build();

        CompletableFuture<Void> result = client.setPeers(Map.of(B, List.of(tcp), C, List.of(tcp)), Set.of());
        client.send(toNew);
        client.send(toKnown);

        awaitPosted(sidecar, frames(List.of(toKnown)));
        sidecar.peerStatuses.addAll(List.of(500, 401, 200));
        assertThat(result).succeedsWithin(TIMEOUT);
        assertThat(sidecar.peers).hasSize(3);
        awaitPosted(sidecar, frames(List.of(toNew)));
    }

    @Test
    void shouldResendLastValidPeersAfterReconnect() {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.peerStatuses.addAll(List.of(200, 400, 200, 200));
        SidecarClient client = connected(tcp);
        assertThat(client.setPeers(Map.of(B, List.of(tcp)), Set.of(C))).succeedsWithin(TIMEOUT);

        assertThat(client.setPeers(Map.of(), Set.of()))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(IllegalArgumentException.class);
        await().atMost(TIMEOUT).until(() -> sidecar.peers.size() == 3);
        sidecar.events.get(0).end();

        await().atMost(TIMEOUT).until(() -> sidecar.peers.size() == 4);
        assertThat(sidecar.peers)
                .last()
                .isEqualTo("{\"peers\":{\"b\":{\"urls\":[\"" + tcp + "\"]}},\"removed\":[\"d\"]}");
    }

    @Test
    void shouldContinueDeliveryWhenCallbackThrows() throws IOException {
        ScriptedSidecar sidecar = sidecar(tcp);
        connected(tcp);
        List<Message> messages = messages(2);
        Message rejectedByRaft =
                Message.newBuilder().setType(MessageType.MsgHup).setFrom(1).build();

        try (LogLines log = LogLines.of(MessageReader.class)) {
            sidecar.readers.get(0).write(frames(List.of(messages.get(0), rejectedByRaft, messages.get(1))));

            await().atMost(TIMEOUT).until(() -> raft.messages.size() == 2);
            assertThat(log.texts()).singleElement().asString().contains("MsgHup");
        }
    }

    @Test
    void shouldReconnectWhenSidecarClosesResponse() throws IOException {
        ScriptedSidecar sidecar = sidecar(tcp);
        SidecarClient client = connected(tcp);
        List<Message> messages = messages(2);

        sidecar.readers.get(0).write(frames(messages.subList(0, 1)));
        sidecar.readers.get(0).end();
        await().atMost(TIMEOUT).until(() -> sidecar.readers.size() == 2 && client.isConnected());
        sidecar.readers.get(1).write(frames(messages.subList(1, 2)));

        await().atMost(TIMEOUT).until(() -> raft.messages.size() == 2);
        assertThat(raft.messages).containsExactlyElementsOf(messages);
        assertThat(sidecar.snapshotReaders).hasSize(2);
        assertThat(sidecar.events).hasSize(2);
    }

    @Test
    void shouldReconnectWhenSidecarRejectsPost() {
        try (LogLines log = LogLines.of(SessionLoop.class)) {
            ScriptedSidecar sidecar = new ScriptedSidecar(tcp);
            running.add(sidecar);
            sidecar.rejection = Optional.of("the message at offset 7 has from 5");
            SidecarClient client = client(tcp);
            client.start();

            await().atMost(TIMEOUT).until(() -> sidecar.posts.get() == 2 && client.isConnected());
            assertThat(log.texts())
                    .anySatisfy(line -> assertThat(line)
                            .contains("lost the connection to the sidecar at " + tcp)
                            .contains("server responded with 400")
                            .contains("offset 7 has from 5"));
        }
    }

    @Test
    void shouldDropMessagesDuringOutageAndResumeAfterReconnect() throws IOException {
        ScriptedSidecar sidecar = sidecar(tcp);
        SidecarClient client = connected(tcp);
        client.send(messages(1).get(0));
        await().atMost(TIMEOUT).until(() -> !sidecar.posted.isEmpty());
        sidecar.close();
        await().atMost(TIMEOUT).until(() -> raft.reports.contains("unreachable b"));
        List<Message> messages = messages(30);

        assertThatCode(() -> messages.subList(0, 20).forEach(client::send)).doesNotThrowAnyException();
        assertThat(client.dropped()).isEqualTo(20);

        ScriptedSidecar restarted = sidecar(tcp);
        await().atMost(TIMEOUT).until(client::isConnected);
        messages.subList(20, 30).forEach(client::send);
        awaitPosted(restarted, frames(messages.subList(20, 30)));
        assertThat(client.dropped()).isEqualTo(20);
    }

    @Test
    void shouldCountDropsWhenSendQueueOverflows() {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.reading = new CountDownLatch(1);
        SidecarClient client = connected(tcp);
        int sent = 4 * Outbox.MAX_MESSAGES;
        Message message = messages(1).get(0).toBuilder()
                .setContext(ByteString.copyFrom(new byte[8 << 10]))
                .build();

        try (LogLines log = LogLines.of(Outbox.class)) {
            for (int i = 0; i < sent; i++) {
                client.send(message);
            }
            assertThat(log.texts()).singleElement().asString().contains("4096", "send queue is full");
        }

        long dropped = client.dropped();
        assertThat(dropped).isPositive().isLessThan(sent);
        sidecar.reading.countDown();
        long expected = (sent - dropped) * (Long.BYTES + message.getSerializedSize());
        long[] read = {0};
        await().atMost(TIMEOUT).until(() -> {
            for (byte[] chunk = sidecar.posted.poll(); chunk != null; chunk = sidecar.posted.poll()) {
                read[0] += chunk.length;
            }
            return read[0] >= expected;
        });
        assertThat(read[0]).as("bytes posted").isEqualTo(expected);
        assertThat(client.dropped()).isEqualTo(dropped);
    }

    @Test
    void shouldStopWhenSidecarBelongsToAnotherMember() {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.member = B;
        SidecarClient client = client(tcp);

        client.start();
        client.send(messages(1).get(0));

        await().atMost(TIMEOUT).until(() -> !wrongSidecarErrors.isEmpty());
        assertThat(wrongSidecarErrors)
                .singleElement()
                .satisfies(cause -> assertThat(cause)
                        .hasMessageContaining("belongs to member b in cluster c")
                        .hasMessageContaining("not to member a in cluster c"));
        assertThat(sidecar.posts).hasValue(0);
        assertThat(sidecar.readers).isEmpty();
        assertThat(client.isConnected()).isFalse();
        assertThat(sidecar.statusRequests).as("status requests").hasValue(1);
    }

    @Test
    void shouldForwardSidecarEventsToRaft() {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.active = List.of(B);
        SidecarClient client = connected(tcp);
        client.send(snapshot(1).toBuilder().setTo(0xd).build());
        assertThat(client.isReachable(B)).isTrue();
        assertThat(client.isReachable(C)).isFalse();

        sidecar.events.get(0).write("""
                        id: 1-1
                        event: unreachable
                        data: {"peer":"b","time":"2026-01-01T00:00:00Z"}

                        id: 1-2
                        event: peer-inactive
                        data: {"peer":"b"}

                        id: 1-3
                        event: peer-active
                        data: {"peer":"d"}

                        id: 1-4
                        event: snapshot-status
                        data: {"peer":"d","status":"failure"}

                        id: 1-5
                        event: snapshot-progress
                        data: {"id":"d-1-1","peer":"d","state":"sending","bytes":1}

                        id: 1-6
                        event: unreachable
                        data: {"nobody":"b"}

                        id: 1-7
                        event: member-removed
                        data: {"member":"a","reportedBy":"b","reason":"no more"}

                        id: 1-8
                        event: draining
                        data: {"graceSeconds":5.0}

                        """);

        await().atMost(TIMEOUT).until(() -> raft.reports.size() == 4);
        assertThat(raft.reports)
                .containsExactlyInAnyOrder("draining", "unreachable b", "snapshot d FAILURE", "removed no more");
        assertThat(client.isReachable(B)).isFalse();
        assertThat(client.isReachable(C)).isTrue();
    }

    @Test
    void shouldReportPeersUnreachableWhenSidecarIsDown() {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.active = List.of(B);
        SidecarClient client = connected(tcp);

        sidecar.close();

        await().atMost(TIMEOUT).until(() -> !client.isReachable(B));
    }

    @Test
    void shouldLogOutageAndRecoveryOnce() {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.status = 503;
        SidecarClient client = client(tcp);

        try (LogLines log = LogLines.of(SessionLoop.class)) {
            client.start();
            await().atMost(TIMEOUT).until(() -> sidecar.statusRequests.get() > 3);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(log.texts())
                            .hasSize(1)
                            .allSatisfy(line ->
                                    assertThat(line).contains("cannot connect").contains("server responded with 503")));

            sidecar.status = 200;
            await().atMost(TIMEOUT)
                    .until(() -> client.isConnected() && log.texts().size() == 2);
            assertThat(log.texts()).last().isEqualTo("connected to the sidecar at " + tcp);
        }
    }

    @Test
    void shouldStopAllThreadsWhenClosed() {
        ScriptedSidecar sidecar = sidecar(tcp);
        sidecar.reading = new CountDownLatch(1);
        SidecarClient client = connected(tcp);
        Message large = messages(1).get(0).toBuilder()
                .setContext(ByteString.copyFrom(new byte[16 << 20]))
                .build();
        client.send(large);
        assertThat(threads()).hasSizeGreaterThan(3);

        long start = System.nanoTime();
        client.close();

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT);
        assertThat(threads()).isEmpty();
        assertThatCode(() -> client.send(large)).doesNotThrowAnyException();
        sidecar.reading.countDown();
    }

    private void awaitPosted(ScriptedSidecar sidecar, byte[] expected) {
        ByteArrayOutputStream posted = new ByteArrayOutputStream();
        await().atMost(TIMEOUT).until(() -> {
            for (byte[] chunk = sidecar.posted.poll(); chunk != null; chunk = sidecar.posted.poll()) {
                posted.writeBytes(chunk);
            }
            return posted.size() >= expected.length;
        });
        assertThat(posted.toByteArray()).as("seed %d", seed).isEqualTo(expected);
    }

    private static Message proposal(long index) {
        return Message.newBuilder()
                .setType(MessageType.MsgProp)
                .setFrom(B.value())
                .setIndex(index)
                .build();
    }

    /** Returns the names of the client's threads. */
    private List<String> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.contains(tcp.toString()) || name.startsWith("sidecar-http"))
                .toList();
    }

    private URI address(boolean overUnixSocket) {
        return overUnixSocket ? URI.create("unix:" + directory.resolve("node.sock")) : tcp;
    }

    private ScriptedSidecar sidecar(URI address) {
        ScriptedSidecar sidecar = new ScriptedSidecar(address);
        running.add(sidecar);
        return sidecar;
    }

    private SidecarClient client(URI address) {
        SidecarClient client = SidecarClient.builder(address, ScriptedSidecar.MEMBER, ScriptedSidecar.CLUSTER, raft)
                .token("secret")
                .clock(clock::get)
                .onWrongSidecar(wrongSidecarErrors::add)
                .draining(() -> raft.reports.add("draining"))
                .build();
        // Close the client before the sidecar.
        running.add(0, client);
        return client;
    }

    private SidecarClient connected(URI address) {
        SidecarClient client = client(address);
        client.start();
        await().atMost(TIMEOUT).until(client::isConnected);
        return client;
    }

    private List<Message> messages(int count) {
        List<Message> messages = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] context = new byte[random.nextInt(2000)];
            random.nextBytes(context);
            messages.add(Message.newBuilder()
                    .setType(MessageType.MsgAppResp)
                    .setFrom(ScriptedSidecar.MEMBER.value())
                    .setTo(B.value())
                    .setIndex(i)
                    .setContext(ByteString.copyFrom(context))
                    .build());
        }
        return messages;
    }

    static Message snapshot(long index) {
        return Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(ScriptedSidecar.MEMBER.value())
                .setTo(B.value())
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder().setTerm(7).setIndex(index)))
                .build();
    }

    static byte[] frames(List<Message> messages) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (Message message : messages) {
            out.writeLong(message.getSerializedSize());
            message.writeTo(out);
        }
        return bytes.toByteArray();
    }

    /** A fake Raft node that records the messages and notifications it receives. */
    private static final class Raft implements RaftCallback {
        private final CompletableFuture<Void> leader = new CompletableFuture<>();
        private final Queue<Message> messages = new ConcurrentLinkedQueue<>();
        private final Queue<String> reports = new ConcurrentLinkedQueue<>();

        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            Message message = envelope.message();
            if (message.getType() == MessageType.MsgHup) {
                throw new IllegalArgumentException("unsupported message type");
            }
            messages.add(message);
            return message.getType() == MessageType.MsgProp ? leader : ACCEPTED;
        }

        @Override
        public boolean isIdRemoved(MemberId id) {
            return false;
        }

        @Override
        public void reportUnreachable(MemberId id) {
            reports.add("unreachable " + id);
        }

        @Override
        public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
            reports.add("snapshot " + snapshot.peer() + " " + status);
        }

        @Override
        public void reportRemoved(RemovedMemberException cause) {
            reports.add("removed " + cause.getMessage());
        }
    }
}
