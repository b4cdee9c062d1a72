package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests {@code POST /raft/stream/batch/message}. */
class BatchPostTest {
    private final ReceivingMember member =
            new ReceivingMember(builder -> builder.acknowledgements(Duration.ofMillis(50), Duration.ofMillis(50)));
    private final Frames frames = new Frames(StreamType.MESSAGE);
    private final byte[] frame = frames.of(frames.message(1));

    @BeforeEach
    void open() throws IOException {
        assertThat(outcome(Request.firstBatch())).isEqualTo("204 0 0 0");
    }

    @AfterEach
    void close() {
        member.close();
    }

    /** Sends a request and returns the status, followed by the acknowledgement or the body. */
    private String outcome(Request request, byte... body) throws IOException {
        Response response = DialingPeer.exchange(member, request, body);
        assertThat(response.header(Protocol.CLUSTER_ID)).isEqualTo("cafe");
        return response.status() + " "
                + Objects.requireNonNullElse(
                        response.header(Protocol.ACK), response.body().strip());
    }

    private String post(long offset, byte... body) throws IOException {
        return outcome(Request.batch(offset, body.length), body);
    }

    @Test
    void shouldAcknowledgeAndDeliverOnceWhenBatchesAreRepeated() throws IOException {
        byte[] ping = frames.linkHeartbeats(1);

        assertThat(post(0, frame)).endsWith(" 0 0");
        await().until(() -> post(0, frame).equals("204 1 0 0"));
        assertThat(outcome(Request.firstBatch())).isEqualTo("204 1 0 0");
        assertThat(post(frame.length, ping)).isEqualTo("204 1 0 1");
        assertThat(outcome(Request.batch(frame.length + ping.length, 0).with(Protocol.POSITION, "last")))
                .isEqualTo("204 1 0 1");

        assertThat(member.raft.processed()).containsExactly(frames.message(1));
        assertThat(post(frame.length + ping.length, frame)).isEqualTo("409 no such stream");
    }

    @Test
    void shouldRespondWith202WhenRaftAppliesBackpressure() throws IOException {
        member.raft.backpressure().holdWhen(message -> true);
        assertThat(post(0, frame)).isEqualTo("202 0 0 0");
        await().until(() -> member.raft.backpressure().held() == 1);
        assertThat(post(frame.length)).isEqualTo("202 0 0 0");

        member.raft.backpressure().release();

        await().until(() -> post(frame.length).equals("204 1 0 0"));
    }

    static Stream<Arguments> badRequests() {
        return Stream.of(
                arguments(Request.batch(0, 0).without(Protocol.STREAM_ID), "400 invalid batch (X-Rafthttp-Stream"),
                arguments(Request.batch(0, 0).with(Protocol.STREAM_ID, "a/b"), "400 invalid batch (X-Rafthttp-Stream"),
                arguments(
                        Request.batch(0, 0).with(Protocol.STREAM_ID, "a".repeat(65)),
                        "400 invalid batch (X-Rafthttp-Stream"),
                arguments(Request.batch(0, 0).without(Protocol.OFFSET), "400 invalid batch (X-Rafthttp-Offset"),
                arguments(Request.batch(-1, 0), "400 invalid batch (X-Rafthttp-Offset"),
                arguments(Request.batch(Long.MAX_VALUE, 0), "400 invalid batch (X-Rafthttp-Offset"),
                arguments(
                        Request.batch(0, 0).with(Protocol.POSITION, "middle"),
                        "400 invalid batch (X-Rafthttp-Position"),
                arguments(
                        Request.batch(0, 1).with(Protocol.POSITION, "first"),
                        "400 invalid batch (first batch must be empty, but has Content-Length 1"),
                arguments(
                        Request.batch(0, 1).with(Protocol.POSITION, "last"),
                        "400 invalid batch (last batch must be empty, but has Content-Length 1"),
                arguments(
                        Request.batch(1, 0).with(Protocol.POSITION, "first"),
                        "400 invalid batch (first batch must start at offset 0, not 1"),
                arguments(
                        Request.batch(0, Protocol.MAX_BATCH_BYTES + 1),
                        "413 raft message too large (the limit is 524288 bytes)"),
                arguments(Request.batch(0, 0).with(Protocol.STREAM_ID, "two"), "409 no such stream"),
                arguments(Request.batch(1, 0), "409 offset mismatch"),
                arguments(Request.batch(0, 0).with(Protocol.CLUSTER_ID, "dead"), "412 cluster ID mismatch"),
                arguments(Request.batch(0, 0).with(Protocol.RAFT_TO, "3"), "412 to field mismatch"),
                arguments(Request.batch(0, 0).with(Protocol.SERVER_FROM, "3"), "404 error sender not found"),
                arguments(Request.batch(0, 0).with("Content-Encoding", "gzip"), "415 "),
                arguments(Request.stream(Protocol.BATCH_PATH + "other"), "404 invalid path"),
                arguments(new Request("PUT", Protocol.batchPath(StreamType.MESSAGE)), "405 "));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("badRequests")
    void shouldRejectInvalidRequestAndKeepStream(Request request, String expected) throws IOException {
        assertThat(outcome(request)).startsWith(expected);

        assertThat(post(0)).isEqualTo("204 0 0 0");
    }

    @Test
    void shouldRejectChunkedBatchExceedingLimit() throws IOException {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.batch(0, 0)
                    .without("Content-Length")
                    .with("Transfer-Encoding", "chunked")
                    .bytes());
            peer.sendChunk(new byte[Protocol.MAX_BATCH_BYTES]);
            peer.sendChunk(new byte[1]);

            assertThat(peer.readResponse().status()).isEqualTo(413);
        }
        assertThat(member.received.usedBytes()).isZero();
        assertThat(post(0)).isEqualTo("204 0 0 0");
    }

    @Test
    void shouldReleaseMemoryWhenBodyIsTruncated() throws IOException {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.batch(0, 200_000).bytes());
            peer.send(new byte[100_000]);
            await().until(() -> member.received.usedBytes() > 0);
        }

        await().until(() -> member.received.usedBytes() == 0);
        assertThat(post(0)).isEqualTo("204 0 0 0");
    }

    @Test
    void shouldNotLogErrorWhenServerClosesWithPendingPost() throws IOException {
        try (LogLines errors = LogLines.of(Mailbox.class);
                ReceivingMember receiver = new ReceivingMember(
                        builder -> builder.acknowledgements(Duration.ofMillis(100), Duration.ofSeconds(30)));
                DialingPeer peer = new DialingPeer(receiver.url())) {
            receiver.raft.backpressure().holdWhen(message -> true);
            peer.send(Request.firstBatch().bytes());
            assertThat(peer.readResponse().status()).isEqualTo(204);
            peer.send(Request.batch(0, frame.length).bytes());
            peer.send(frame);
            await().until(() -> receiver.raft.backpressure().held() == 1);

            receiver.closeServer();
            receiver.raft.backpressure().release();

            await().during(Duration.ofMillis(200)).until(errors::texts, List::isEmpty);
        }
    }
}
