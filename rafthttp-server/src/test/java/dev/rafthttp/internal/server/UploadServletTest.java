package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.ScriptedPeer.Request;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Part;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the bodies of upload parts are read. */
class UploadServletTest {
    private final Quota budget;
    private final CountedDeflate deflate = new CountedDeflate();

    @AutoClose
    private final JettyRaftTransport member;

    @AutoClose
    private final ScriptedPeer peer;

    private final String location;

    UploadServletTest(@TempDir Path directory) throws IOException {
        member = JettyRaftTransport.builder(ReceivingMember.ID, new ClusterId(0xcafe))
                .compression(deflate)
                .streamTimeout(Duration.ofMinutes(1))
                .snapshotTimeout(Duration.ofMinutes(5))
                .listen("127.0.0.1", 0)
                .maxMemoryBytes(256 << 20)
                .snapshotReceiver(new FileSnapshotStore(directory))
                .build(new RecordingCallback());
        budget = TransportInternals.of(member).runtime().environment().memory().requests();
        member.addPeer(ReceivingMember.PEER, List.of(URI.create("http://127.0.0.1:9")));
        member.start();
        peer = new ScriptedPeer(member.urls().get(0));
        // Retry, because a busy member responds with 202 before it has created the upload.
        location = Objects.requireNonNull(await().until(this::offer, Objects::nonNull));
    }

    private @Nullable String offer() throws IOException {
        peer.send(request("POST", Protocol.UPLOADS_PATH)
                .with(UploadHeaders.SNAPSHOT, "1-1")
                .bytes());
        return peer.readResponse().header("Location");
    }

    private static Request request(String method, String path) {
        return new Request(method, path)
                .with(Protocol.RAFT_TO, ReceivingMember.ID.toString())
                .with(UploadHeaders.COMPLETE, UploadHeaders.FALSE);
    }

    private Request part(byte[] body) {
        return part(location, body);
    }

    private static Request part(String location, byte[] body) {
        int checksum = Part.of("", 0, List.of(ByteBuffer.wrap(body))).crc32c();
        return request("PATCH", location)
                .with(UploadHeaders.OFFSET, "0")
                .with(UploadHeaders.CONTENT_DIGEST, UploadHeaders.crc32c(checksum));
    }

    @Test
    void shouldChargeOnlyReceivedBytesToUnauthenticatedQuota() throws IOException {
        byte[] body = new byte[UploadRequest.MAX_PART_BYTES];
        peer.send(part(body)
                .with("Content-Length", Integer.toString(body.length))
                .with("Expect", "100-continue")
                .bytes());
        assertThat(peer.readHeaders().status()).isEqualTo(100);
        assertThat(budget.usedBytes()).isZero();

        peer.send(Arrays.copyOf(body, body.length - 1));
        await().until(() -> budget.usedBytes() > body.length / 2);
        assertThat(budget.of(Optional.of(ReceivingMember.PEER)).usedBytes()).isZero();

        peer.close();
        await().until(() -> budget.usedBytes() == 0);
    }

    @Test
    void shouldChargeInputBufferWhileSmallPartWaitsForEarlierPart() throws IOException {
        byte[] body = {1};
        peer.send(part(body)
                .with(UploadHeaders.OFFSET, "1")
                .with("Content-Length", "1")
                .bytes());
        peer.send(body);

        await().until(() -> budget.usedBytes() == Quota.FREE_BYTES);
    }

    @Test
    void shouldAcceptPartWhenAnotherPeerExhaustsQuota() throws IOException {
        MemberId greedy = new MemberId(3);
        member.addPeer(greedy, List.of(URI.create("http://127.0.0.1:9")));
        Quota share = budget.of(Optional.empty()).of(Optional.of(greedy));
        byte[] body = new byte[UploadRequest.MAX_PART_BYTES];
        try (Quota.Charge held = share.open();
                ScriptedPeer other = new ScriptedPeer(member.urls().get(0))) {
            held.reserve(share.maxBytes() - Quota.FREE_BYTES);
            Request offer = request("POST", Protocol.UPLOADS_PATH)
                    .with(Protocol.SERVER_FROM, "3")
                    .with(UploadHeaders.SNAPSHOT, "1-1");
            String upload = await().until(
                            () -> {
                                other.send(offer.bytes());
                                return other.readResponse().header("Location");
                            },
                            Objects::nonNull);
            other.send(part(upload, body)
                    .with(Protocol.SERVER_FROM, "3")
                    .with("Content-Length", Integer.toString(body.length))
                    .with("Expect", "100-continue")
                    .bytes());
            assertThat(other.readHeaders().status()).isEqualTo(503);

            peer.send(part(body)
                    .with("Content-Length", Integer.toString(body.length))
                    .bytes());
            peer.send(body);

            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
    }

    @ParameterizedTest
    @CsvSource({"deflate, 0, 204", "deflate, 1, 400", "deflate, 10000000, 400", "gzip, 0, 415"})
    void shouldEnforceLimitAndReleaseMemoryForCompressedPart(String encoding, int excess, int status)
            throws IOException {
        ByteBuffer output = ByteBuffer.allocate(1 << 20);
        try (Compression.Compressor compressor = deflate.newCompressor()) {
            compressor.compress(ByteBuffer.allocate(UploadRequest.MAX_PART_BYTES + excess), output, true);
        }
        byte[] body = Arrays.copyOf(output.array(), output.position());

        peer.send(part(body)
                .with("Content-Encoding", encoding)
                .with("Content-Length", Integer.toString(body.length))
                .bytes());
        peer.send(body);

        assertThat(peer.readResponse().status()).isEqualTo(status);
        assertThat(budget.usedBytes()).isZero();
        assertThat(deflate.nativeBytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0, 204", "1, 413"})
    void shouldEnforceLimitForChunkedPart(int excess, int status) throws IOException {
        byte[] body = new GeneratedData(1, UploadRequest.MAX_PART_BYTES + excess).readAllBytes();
        peer.send(part(body).with("Transfer-Encoding", "chunked").bytes());

        peer.sendChunk(Arrays.copyOf(body, 3));
        peer.sendChunk(Arrays.copyOfRange(body, 3, body.length));
        if (excess == 0) {
            peer.endBody();
        }

        assertThat(peer.readResponse().status()).isEqualTo(status);
        assertThat(budget.usedBytes()).isZero();
    }
}
