package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the bodies of upload parts are read. */
class UploadServletTest {
    private static final int BYTES = 1 << 20;

    private final byte[] body = TestSnapshots.partBody(new byte[BYTES]);
    private final Quota budget;
    private final CountedDeflate deflate = new CountedDeflate();

    @AutoClose
    private final JettyRaftTransport member;

    @AutoClose
    private final DialingPeer peer;

    private final String location;

    UploadServletTest(@TempDir Path directory) throws IOException {
        member = JettyRaftTransport.builder(ReceivingMember.ID, new ClusterId(0xcafe))
                .unreachableTimeout(Timeouts.LONG)
                .compression(deflate)
                .snapshotTimeout(Duration.ofMinutes(5))
                .listen("127.0.0.1", 0)
                .maxMemoryBytes(256 << 20)
                .snapshotReceiver(new FileSnapshotStore(directory))
                .build(new RecordingCallback());
        budget = TransportInternals.of(member).runtime().environment().memory().requests();
        member.addPeer(ReceivingMember.PEER, List.of(ClosedPort.URL));
        member.start();
        peer = new DialingPeer(member.urls().get(0));
        // Retry, because a busy member responds with 202 before it has created the upload.
        location = Objects.requireNonNull(await().until(this::offer, Objects::nonNull));
    }

    private Peer peer(MemberId id) {
        return TransportInternals.of(member).peers().registry().find(id).orElseThrow();
    }

    private @Nullable String offer() throws IOException {
        peer.send(request("POST", Protocol.UPLOADS_PATH)
                .with(UploadHeaders.LENGTH, Integer.toString(BYTES))
                .with(UploadHeaders.SNAPSHOT, "1-1")
                .bytes());
        return peer.readResponse().header("Location");
    }

    private static Request request(String method, String path) {
        return new Request(method, path)
                .with(Protocol.RAFT_TO, ReceivingMember.ID.toString())
                .with(UploadHeaders.COMPLETE, UploadHeaders.FALSE);
    }

    private static Request part(String location) {
        return request("PATCH", location).with(UploadHeaders.OFFSET, "0");
    }

    @Test
    void shouldChargeUnauthenticatedQuotaOnlyWhileBodyArrives() throws IOException {
        peer.send(part(location)
                .with("Content-Length", Integer.toString(body.length))
                .with("Expect", "100-continue")
                .bytes());
        assertThat(peer.readHeaders().status()).isEqualTo(100);
        assertThat(budget.usedBytes()).isZero();

        peer.send(Arrays.copyOf(body, body.length - 1));
        await().until(() -> budget.usedBytes() > 0);
        assertThat(peer(ReceivingMember.PEER).posts().quota().usedBytes()).isZero();

        peer.close();
        await().until(() -> budget.usedBytes() == 0);
    }

    @Test
    void shouldKeepCompleteBlocksAndFreeDecompressorWhenConnectionIsLost() throws IOException {
        peer.send(part(location)
                .with("Content-Length", Integer.toString(body.length))
                .bytes());
        peer.send(Arrays.copyOf(body, 100 << 10));

        peer.close();

        await().until(() -> member.status().peers().get(0).snapshots().get(0).bytes() == 64 << 10);
        await().until(() -> deflate.nativeBytes() == 0);
    }

    @Test
    void shouldAcceptPartWhenAnotherPeerExhaustsQuota() throws IOException {
        MemberId greedy = new MemberId(3);
        member.addPeer(greedy, List.of(ClosedPort.URL));
        Quota share = peer(greedy).posts().unauthenticatedQuota();
        try (Quota.Charge held = share.open();
                DialingPeer other = new DialingPeer(member.urls().get(0))) {
            held.reserve(share.maxBytes() - Quota.FREE_BYTES);
            Request offer = request("POST", Protocol.UPLOADS_PATH)
                    .with(Protocol.SERVER_FROM, "3")
                    .with(UploadHeaders.LENGTH, Integer.toString(BYTES))
                    .with(UploadHeaders.SNAPSHOT, "1-1");
            String upload = await().until(
                            () -> {
                                other.send(offer.bytes());
                                return other.readResponse().header("Location");
                            },
                            Objects::nonNull);
            other.send(part(upload)
                    .with(Protocol.SERVER_FROM, "3")
                    .with("Content-Length", Integer.toString(body.length))
                    .with("Expect", "100-continue")
                    .bytes());
            assertThat(other.readHeaders().status()).isEqualTo(100);
            other.send(Arrays.copyOf(body, 1));
            assertThat(other.readHeaders().status()).isEqualTo(503);

            peer.send(part(location)
                    .with("Content-Length", Integer.toString(body.length))
                    .bytes());
            peer.send(body);

            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
    }

    @ParameterizedTest
    @CsvSource({"identity, 0, 204", "identity, 1, 400", "identity, 10000000, 400", "gzip, 0, 415"})
    void shouldEnforceLimitAndReleaseMemoryForCompressedBlock(String encoding, int excess, int status)
            throws IOException {
        ByteBuffer block = ByteBuffer.allocate(1 << 20).position(3);
        try (Compression.Compressor compressor = deflate.newCompressor()) {
            compressor.compress(ByteBuffer.allocate((128 << 10) + excess), block, false);
        }
        // Write the header by hand, because the encoder cannot exceed the limit.
        int fields = (2 << 18) | (block.position() - 3);
        int header = (fields << 4) | (fields % 13);
        block.put(0, (byte) (header >>> 16)).putShort(1, (short) header);
        CRC32C checksum = new CRC32C();
        checksum.update(block.array(), 0, block.position());
        block.putInt((int) checksum.getValue());

        peer.send(part(location)
                .with("Content-Encoding", encoding)
                .with("Content-Length", Integer.toString(block.position()))
                .bytes());
        peer.send(Arrays.copyOf(block.array(), block.position()));

        assertThat(peer.readResponse().status()).isEqualTo(status);
        assertThat(budget.usedBytes()).isZero();
        assertThat(deflate.nativeBytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0, 204", "1, 400"})
    void shouldEnforceUploadLengthForChunkedPart(int excess, int status) throws IOException {
        byte[] blocks = TestSnapshots.partBody(new byte[BYTES + excess]);
        peer.send(part(location).with("Transfer-Encoding", "chunked").bytes());

        peer.sendChunk(Arrays.copyOf(blocks, 3));
        peer.sendChunk(Arrays.copyOfRange(blocks, 3, blocks.length));
        if (excess == 0) {
            peer.endBody();
        }

        assertThat(peer.readResponse().status()).isEqualTo(status);
        assertThat(budget.usedBytes()).isZero();
    }
}
