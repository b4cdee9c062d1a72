package dev.rafthttp.sidecar.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.SnapshotSource;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpoolTest {
    private static final int MIB = 1 << 20;
    private static final int QUOTA = 5 * MIB;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<Long> consumed = new ArrayList<>();

    @TempDir
    private Path directory;

    private SpoolSpace spools;

    @BeforeEach
    void open() {
        spools = new SpoolSpace(new FileSnapshotStore(directory, QUOTA));
    }

    private Spool spool(InputStream post, long size) {
        return new Spool(SnapshotSource.of(post, size), spools, tasks::add, consumed::add);
    }

    private byte[] readAll(Spool data) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        ByteBuffer piece = ByteBuffer.allocate(50_000);
        for (int count = data.read(0, piece); count >= 0; count = data.read(all.size(), piece.clear())) {
            all.write(piece.array(), 0, count);
            if (count == 0) {
                AtomicBoolean isWoken = new AtomicBoolean();
                data.demand(() -> isWoken.set(true));
                tasks.remove().run();
                assertThat(isWoken).isTrue();
            }
        }
        return all.toByteArray();
    }

    @ParameterizedTest
    @CsvSource({"0, true, true", "5, true, true", "3, false, true", "6, true, false", "6, false, false"})
    void shouldReturnAllDataAndRewindOnlyWhenFullySpooled(int mebibytes, boolean isSizeKnown, boolean fits)
            throws IOException {
        byte[] bytes = new byte[mebibytes * MIB];
        new Random(1).nextBytes(bytes);

        try (Spool data = spool(new ByteArrayInputStream(bytes), isSizeKnown ? bytes.length : -1)) {
            assertThat(readAll(data)).isEqualTo(bytes);
            assertThat(data.canRewind()).isEqualTo(fits);
            if (fits) {
                assertThat(readAll(data)).isEqualTo(bytes);
            }
            assertThat(consumed).containsExactly((long) bytes.length);
            assertThat(directory).isEmptyDirectory();
        }

        spools.reserve(QUOTA);
        assertThatThrownBy(() -> spools.reserve(1)).hasMessageContaining("1 bytes needed, 0 bytes available");
    }

    @Test
    void shouldFailWhenSourceFails() {
        InputStream broken = new InputStream() {
            @Override
            public int read() throws IOException {
                throw new IOException("connection reset");
            }
        };
        try (Spool data = spool(new SequenceInputStream(new ByteArrayInputStream(new byte[100]), broken), -1)) {
            assertThatThrownBy(() -> readAll(data)).hasMessage("connection reset");
        }
    }

    @Test
    void shouldReserveNoSpaceWhenClosedBeforeCopying() throws IOException {
        Spool data = spool(new ByteArrayInputStream(new byte[100]), 100);
        data.demand(() -> {});

        data.close();
        tasks.remove().run();

        spools.reserve(QUOTA);
    }
}
