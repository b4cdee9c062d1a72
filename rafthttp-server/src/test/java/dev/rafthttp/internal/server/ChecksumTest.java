package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Checksums;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.BlockEncoder;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the handling of data corrupted in transit. */
class ChecksumTest {
    private final ReceivingMember member = new ReceivingMember();
    private final LogLines log = LogLines.named("dev.rafthttp");
    private final Frames frames = new Frames(StreamType.MESSAGE);

    @AfterEach
    void close() {
        member.close();
        log.close();
    }

    @Test
    void shouldCloseStreamWhenBlockIsCorrupt() throws IOException {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.stream(StreamType.MESSAGE)
                    .with(Protocol.EXTENSIONS, Protocol.CRC32C)
                    .bytes());
            assertThat(peer.readHeaders().status()).isEqualTo(100);
            assertThat(peer.readHeaders().status()).isEqualTo(200);

            peer.sendChunk(blocks());

            assertThat(peer.isAborted()).isTrue();
        }
        assertNoticed();
    }

    @Test
    void shouldCloseStreamWhenBatchIsCorrupt() throws IOException {
        DialingPeer.exchange(member, Request.firstBatch().with(Protocol.EXTENSIONS, Protocol.CRC32C), new byte[0]);
        byte[] body = blocks();

        // Retry, because a busy member responds with 202 before it has processed the batch.
        await().until(() -> DialingPeer.exchange(member, Request.batch(0, body.length), body)
                        .status()
                == 409);

        assertNoticed();
    }

    @Test
    void shouldRejectCorruptPost() throws IOException {
        byte[] body = frames.message(1).toByteArray();
        String digest = UploadHeaders.crc32c(List.of(ByteBuffer.wrap(body)));

        assertThat(post(digest, frames.message(2).toByteArray())).isEqualTo(400);
        assertThat(post("crc32c=:damaged:", body)).isEqualTo(400);
        assertThat(post("md5=:AAAA:, " + digest, body)).isEqualTo(204);
        assertThat(post("md5=:AAAA:", body)).isEqualTo(204);

        PeerStatus peer = member.all().get(0).status();
        assertThat(member.raft.processed()).containsExactly(frames.message(1), frames.message(1));
        assertThat(Objects.requireNonNull(peer.lanes().get(Lane.PIPELINE))
                        .encoding()
                        .checksumMismatches())
                .isEqualTo(2);
        await().untilAsserted(() -> assertThat(log.warnings())
                .anyMatch(
                        line -> line.contains("member \"" + peer.id()) && line.contains("does not match its digest")));
    }

    @Test
    void shouldRejectRequestsWithoutRequiredChecksums() throws IOException {
        byte[] body = frames.message(1).toByteArray();
        try (ReceivingMember strict = new ReceivingMember(builder -> builder.checksums(Checksums.ON));
                DialingPeer peer = new DialingPeer(strict.url())) {
            peer.send(Request.stream(StreamType.MESSAGE).bytes());
            assertThat(peer.readHeaders().status()).isEqualTo(412);
            assertThat(openBatches(strict, Protocol.FULL_ACKS)).isEqualTo(412);
            assertThat(post(strict, "md5=:AAAA:", body)).isEqualTo(412);
            Request plain =
                    new Request("POST", Protocol.PIPELINE_PATH).with("Content-Length", Integer.toString(body.length));
            assertThat(DialingPeer.exchange(strict, plain, body).status()).isEqualTo(412);
            assertThat(strict.raft.processed()).isEmpty();
            await().untilAsserted(() -> assertThat(log.warnings())
                    .anyMatch(line -> line.contains("does not include the required checksums")));

            assertThat(openBatches(strict, Protocol.CRC32C_OPTIONAL)).isIn(202, 204);
            String digest = UploadHeaders.crc32c(List.of(ByteBuffer.wrap(body)));
            assertThat(post(strict, digest, body)).isEqualTo(204);
            assertThat(strict.raft.processed()).containsExactly(frames.message(1));
        }
    }

    private static int openBatches(ReceivingMember to, String extensions) throws IOException {
        Request request = Request.firstBatch().with(Protocol.EXTENSIONS, extensions);
        return DialingPeer.exchange(to, request, new byte[0]).status();
    }

    private int post(String digest, byte[] body) throws IOException {
        return post(member, digest, body);
    }

    private static int post(ReceivingMember to, String digest, byte[] body) throws IOException {
        Request request = new Request("POST", Protocol.PIPELINE_PATH)
                .with("Content-Length", Integer.toString(body.length))
                .with(UploadHeaders.CONTENT_DIGEST, digest);
        return DialingPeer.exchange(to, request, body).status();
    }

    /** Returns an intact block followed by a two-message block whose second message is corrupt. */
    private byte[] blocks() throws IOException {
        ByteBuffer stream = ByteBuffer.allocate(1 << 10);
        try (BlockEncoder encoder = new BlockEncoder(true, Optional.empty(), MemoryBudget.unlimited())) {
            stream.put(encoder.encode(ByteBuffer.wrap(frames.of(frames.message(1))), false));
            stream.put(encoder.encode(ByteBuffer.wrap(frames.of(frames.message(2), frames.message(3))), false));
        }
        byte[] bytes = Arrays.copyOf(stream.array(), stream.position());
        bytes[bytes.length - Integer.BYTES - 1] ^= 1;
        return bytes;
    }

    private void assertNoticed() {
        PeerStatus peer = member.all().get(0).status();
        await().untilAsserted(() -> assertThat(log.warnings())
                .anyMatch(line -> line.matches(".* from (peer |member \")" + peer.id() + ".*")
                        && line.contains("does not match its checksum")));
        assertThat(Objects.requireNonNull(member.all().get(0).status().lanes().get(Lane.MESSAGE))
                        .encoding()
                        .checksumMismatches())
                .isOne();
        assertThat(member.raft.processed()).containsExactly(frames.message(1));
    }
}
