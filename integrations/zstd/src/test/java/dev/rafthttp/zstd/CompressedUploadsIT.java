package dev.rafthttp.zstd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.Encoding;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests zstd-compressed snapshots over real sockets. The assertions use ranges, because the number of parts that get
 * compressed depends on the machine's speed.
 */
class CompressedUploadsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int BYTES = 3_000_000;
    private static final Message MESSAGE = Message.newBuilder()
            .setType(MessageType.MsgSnap)
            .setFrom(1)
            .setTo(2)
            .setSnapshot(Snapshot.newBuilder()
                    .setMetadata(SnapshotMetadata.newBuilder().setTerm(1).setIndex(7)))
            .build();
    private static final long CONTENT_BYTES = BYTES + MESSAGE.getSerializedSize() + Long.BYTES;

    private final ZstdCompression zstd = new ZstdCompression();
    private final List<TestMember> members = new ArrayList<>();
    private final FileSnapshotStore store;
    private final byte[] text;

    CompressedUploadsIT(@TempDir Path directory) throws IOException {
        store = new FileSnapshotStore(directory);
        text = HexFormat.of()
                .formatHex(new GeneratedData(1, BYTES / 2).readAllBytes())
                .getBytes(StandardCharsets.US_ASCII);
    }

    @AfterEach
    void closeAndVerifyNativeMemoryIsFreed() {
        members.forEach(TestMember::close);
        await().until(() -> zstd.nativeBytes() == 0);
    }

    @Test
    void shouldCompressWhenBothEndsEnableCompression() throws IOException {
        connect(true, true);

        Encoding encoding = deliver(text);

        assertThat(encoding.compression()).contains("zstd");
        assertThat(encoding.bytesBefore()).isEqualTo(CONTENT_BYTES);
        assertThat(encoding.bytesAfter()).isPositive().isLessThan(CONTENT_BYTES);
    }

    @Test
    void shouldNotExpandRandomData() throws IOException {
        connect(true, true);

        Encoding encoding = deliver(new GeneratedData(1, BYTES).readAllBytes());

        assertThat(encoding.bytesAfter()).isPositive().isLessThan(CONTENT_BYTES + CONTENT_BYTES / 1_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotCompressWhenOnlyOneEndEnablesCompression(boolean isSender) throws IOException {
        connect(isSender, !isSender);

        Encoding encoding = deliver(text);

        assertThat(encoding.compression()).isEmpty();
        assertThat(encoding.bytesBefore()).isZero();
    }

    @Test
    void shouldResumeUploadAfterFailure() throws IOException {
        connect(true, true);
        InputStream failing = new InputStream() {
            @Override
            public int read() throws IOException {
                return read(new byte[1], 0, 1);
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                await().atMost(TIMEOUT)
                        .until(() -> members.get(1).transport().status().peers().get(0).snapshots().stream()
                                .anyMatch(progress -> progress.bytes() >= BYTES / 3));
                throw new IOException("simulated disk failure");
            }
        };
        InputStream half = new SequenceInputStream(new ByteArrayInputStream(text, 0, BYTES / 2), failing);
        assertThat(send(TestSnapshots.readOnce(half, BYTES))).failsWithin(TIMEOUT);
        long first = encoding().bytesBefore();

        assertThat(deliver(text).bytesBefore() - first).isPositive().isLessThanOrEqualTo(CONTENT_BYTES - BYTES / 3);
    }

    private void connect(boolean senderCompresses, boolean receiverCompresses) {
        members.add(new TestMember(
                1, builder -> (senderCompresses ? builder.compression(zstd) : builder).snapshotTimeout(TIMEOUT)));
        members.add(new TestMember(
                2,
                builder -> (receiverCompresses ? builder.compression(zstd) : builder)
                        .snapshotTimeout(TIMEOUT)
                        .snapshotReceiver(store)));
        members.get(0).connect(members.get(1));
    }

    private CompletionStage<Void> send(SnapshotSource data) {
        return members.get(0).transport().sendSnapshot(Envelope.of(MESSAGE), data);
    }

    private Encoding deliver(byte[] data) throws IOException {
        assertThat(send(SnapshotSource.of(ByteString.copyFrom(data)))).succeedsWithin(TIMEOUT);
        assertThat(Arrays.mismatch(Files.readAllBytes(store.path(new Key(0, 1, 7))), data))
                .isEqualTo(-1);
        return encoding();
    }

    private Encoding encoding() {
        return members.get(0).lane(members.get(1), Lane.PIPELINE).encoding();
    }
}
