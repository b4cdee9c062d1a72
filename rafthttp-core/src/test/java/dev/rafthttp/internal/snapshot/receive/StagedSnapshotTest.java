package dev.rafthttp.internal.snapshot.receive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.FileOperation;
import dev.rafthttp.testkit.FileOperation.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the durability and the space limit of a snapshot that arrives in a single request. */
class StagedSnapshotTest {
    private static final int QUOTA = 200_000;

    @TempDir
    private Path root;

    private final List<StagedSnapshot> others = new ArrayList<>();
    private StagingDirectory directory;
    private StagedSnapshot staged;

    @BeforeEach
    void stage() throws IOException {
        directory = new StagingDirectory(new FileSnapshotStore(root, QUOTA));
        staged = directory.stage();
    }

    @AfterEach
    void discard() {
        others.forEach(StagedSnapshot::discard);
        staged.discard();
    }

    @Test
    void shouldSyncFileAfterLastWrite() throws IOException {
        List<FileOperation> operations = FileOperation.record(root, () -> write(100_000, 0));

        assertThat(operations)
                .endsWith(new FileOperation(Kind.WRITE, staged.file()), FileOperation.sync(staged.file()));
    }

    @Test
    void shouldWriteNextStrideDuringSyncAndRunSyncsThatExecutorDoesNotStart() throws IOException {
        StagedSnapshot large = new StagingDirectory(new FileSnapshotStore(root)).stage();
        byte[] data = new byte[(int) (2 * StagingDirectory.STRIDE_BYTES) + 1];
        List<Runnable> queued = new ArrayList<>();

        List<FileOperation> operations =
                FileOperation.record(root, () -> large.write(new ByteArrayInputStream(data), data.length, queued::add));

        FileOperation write = new FileOperation(Kind.WRITE, large.file());
        FileOperation sync = FileOperation.sync(large.file());
        assertThat(queued).hasSize(2);
        assertThat(operations).endsWith(write, sync, write, sync, sync);
        assertThat(large.file()).hasSize(data.length);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, QUOTA})
    void shouldAcceptDataThatFillsQuota(long announced) throws IOException {
        write(QUOTA, announced);

        assertThat(staged.file()).hasSize(QUOTA);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void shouldStopAtQuotaWhenSizeIsUnknownOrUnderstated(long announced) throws IOException {
        assertThatThrownBy(() -> write(QUOTA + 1, announced)).isInstanceOf(RejectedException.class);

        assertThat(Files.size(staged.file())).isLessThanOrEqualTo(QUOTA);
    }

    @Test
    void shouldReclaimPartialFileOnlyWhenThatMakesRoom() throws IOException {
        Path partial = Files.write(directory.pathOf(new MemberId(2), new Offer(0, 0, 1, 1, 0, false)), new byte[100]);

        assertThatThrownBy(() -> staged.create(QUOTA + 1))
                .hasMessageEndingWith((QUOTA + 1) + " more bytes needed, " + QUOTA + " available");
        staged.create(QUOTA - 100);
        assertThat(partial).exists();

        created(100).discard();
        assertThat(partial).doesNotExist();
    }

    @Test
    void shouldReserveKnownSizeUntilDiscarded() throws IOException {
        staged.create(QUOTA - 100);
        staged.append(ByteBuffer.allocate(1000));

        assertThat(directory.availableBytes()).isEqualTo(100);
        assertThatThrownBy(() -> created(101)).hasMessageEndingWith("101 more bytes needed, 100 available");
        StagedSnapshot unsized = created(0);
        assertThatThrownBy(() -> unsized.append(ByteBuffer.allocate(101))).isInstanceOf(RejectedException.class);
        unsized.discard();

        staged.discard();
        assertThat(directory.availableBytes()).isEqualTo(QUOTA);
    }

    @Test
    void shouldLetOldestSnapshotOfUnknownSizeWin() throws IOException {
        staged.create(0);
        StagedSnapshot middle = created(0);
        StagedSnapshot youngest = created(0);
        for (StagedSnapshot each : List.of(youngest, middle, staged)) {
            each.append(ByteBuffer.allocate(QUOTA / 4));
        }

        staged.append(ByteBuffer.allocate(QUOTA / 2));

        assertThatThrownBy(youngest::source).hasMessageContaining("an older snapshot");
        assertThatThrownBy(() -> middle.append(ByteBuffer.allocate(1))).hasMessageContaining("0 available");
        staged.append(ByteBuffer.allocate(QUOTA / 4));
        assertThat(staged.source().size()).isEqualTo(QUOTA);
        assertThat(directory.usedBytes()).isEqualTo(QUOTA);
    }

    @Test
    void shouldNotEvictCompleteSnapshot() throws IOException {
        staged.create(0);
        StagedSnapshot complete = directory.stage();
        complete.write(new ByteArrayInputStream(new byte[QUOTA / 2]), 0, Runnable::run);

        assertThatThrownBy(() -> staged.append(ByteBuffer.allocate(QUOTA / 2 + 1)))
                .isInstanceOf(RejectedException.class);

        staged.append(ByteBuffer.allocate(QUOTA / 2));
        assertThat(complete.file()).hasSize(QUOTA / 2);
    }

    private StagedSnapshot created(long announced) throws IOException {
        StagedSnapshot other = directory.stage();
        others.add(other);
        other.create(announced);
        return other;
    }

    @Test
    void shouldKeepFileUntilItIsDiscarded() throws IOException {
        write(100, 100);

        directory.deleteExpired(Instant.now().plus(StagingDirectory.MAX_AGE.multipliedBy(2)));
        assertThat(staged.file()).exists();
        staged.discard();

        assertThat(root).isEmptyDirectory();
    }

    private void write(int bytes, long announced) throws IOException {
        staged.write(new ByteArrayInputStream(new byte[bytes]), announced, Runnable::run);
    }
}
