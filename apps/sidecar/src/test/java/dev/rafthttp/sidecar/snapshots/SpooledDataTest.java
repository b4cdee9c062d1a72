package dev.rafthttp.sidecar.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.spi.AsyncSnapshotData;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpooledDataTest {
    private static final int MIB = 1 << 20;
    private static final int QUOTA = 5 * MIB;

    private final Queue<Runnable> tasks = new ArrayDeque<>();

    @TempDir
    private Path folder;

    private SpoolFolder spools;

    @BeforeEach
    void open() {
        spools = new SpoolFolder(new FileSnapshotStore(folder, QUOTA));
    }

    private static final class Posted extends AsyncSnapshotData {
        private final ByteArrayInputStream in;
        private final boolean breaks;

        Posted(byte[] data, boolean breaks) {
            in = new ByteArrayInputStream(data);
            this.breaks = breaks;
        }

        @Override
        public boolean isReadable(Runnable arrived) {
            return true;
        }

        @Override
        public int read() {
            return in.read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (breaks && in.available() == 0) {
                throw new IOException("the node has gone");
            }
            return in.read(target, offset, length);
        }
    }

    private byte[] readAll(SpooledData data) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        byte[] piece = new byte[50_000];
        for (int count = 0; count >= 0; count = data.read(piece)) {
            all.write(piece, 0, count);
            AtomicBoolean isWoken = new AtomicBoolean();
            if (!data.isReadable(() -> isWoken.set(true))) {
                tasks.remove().run();
                assertThat(isWoken).isTrue();
            }
        }
        return all.toByteArray();
    }

    @ParameterizedTest
    @CsvSource({"0, true, true", "5, true, true", "3, false, true", "6, true, false", "6, false, false"})
    void shouldGiveAllAndGiveItAgainWhenItFits(int mebibytes, boolean isSizeKnown, boolean fits) throws IOException {
        byte[] bytes = new byte[mebibytes * MIB];
        new Random(1).nextBytes(bytes);

        try (SpooledData data =
                new SpooledData(new Posted(bytes, false), isSizeKnown ? bytes.length : -1, spools, tasks::add)) {
            assertThat(readAll(data)).isEqualTo(bytes);
            assertThat(data.canRewind()).isEqualTo(fits);
            if (fits) {
                data.rewind();
                assertThat(readAll(data)).isEqualTo(bytes);
            }
            assertThat(folder).isEmptyDirectory();
        }

        spools.reserve(QUOTA);
        assertThatThrownBy(() -> spools.reserve(1)).hasMessageEndingWith("allow 0");
    }

    @Test
    void shouldFailWhenThePostBreaks() {
        try (SpooledData data = new SpooledData(new Posted(new byte[100], true), -1, spools, tasks::add)) {
            assertThatThrownBy(() -> readAll(data)).hasMessage("the node has gone");
        }
    }

    @Test
    void shouldKeepNoSpaceWhenItIsClosedBeforeItCopies() throws IOException {
        SpooledData data = new SpooledData(new Posted(new byte[100], false), 100, spools, tasks::add);
        assertThat(data.isReadable(() -> {})).isFalse();

        data.close();
        tasks.remove().run();

        spools.reserve(QUOTA);
    }
}
