package dev.rafthttp.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileSnapshotStoreTest {
    private static final byte[] SNAPSHOT_DATA = bytes(1, 200_001);

    @TempDir
    private Path folder;

    private static byte[] bytes(int seed, int length) {
        byte[] bytes = new byte[length];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    private static InputStream stream(byte[] bytes) {
        return new ByteArrayInputStream(bytes);
    }

    /** These bytes, and then a connection that is lost. */
    private static InputStream broken(byte[] bytes) {
        return new SequenceInputStream(stream(bytes), new InputStream() {
            @Override
            public int read() throws IOException {
                throw new EOFException("the connection was lost");
            }
        });
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    @Test
    void shouldGiveBackWhatWasSaved() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder);

        assertThat(store.save(6, 100_001, stream(SNAPSHOT_DATA))).isEqualTo(SNAPSHOT_DATA.length);

        try (InputStream in = store.open(6, 100_001)) {
            assertThat(in.readAllBytes()).isEqualTo(SNAPSHOT_DATA);
        }
        assertThat(names()).containsExactly("0000000000000006-00000000000186a1.snap.db");
        assertThat(store.path(6, 100_001)).hasBinaryContent(SNAPSHOT_DATA);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(store.path(6, 100_001))))
                .isEqualTo("rw-------");
    }

    @Test
    void shouldNameTheFileByNumbersOnlyWhenTheyAreAtTheirLimits() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder);

        store.save(-1, Long.MIN_VALUE, stream(SNAPSHOT_DATA));
        store.save(0, 0, stream(new byte[0]));

        assertThat(names())
                .containsExactly(
                        "0000000000000000-0000000000000000.snap.db", "ffffffffffffffff-8000000000000000.snap.db");
    }

    @Test
    void shouldLeaveNothingWhenTheSnapshotDataBreaksOff() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder);

        assertThatThrownBy(() -> store.save(1, 2, broken(SNAPSHOT_DATA)))
                .isInstanceOf(EOFException.class)
                .hasMessage("the connection was lost");

        assertThat(names()).isEmpty();
        assertThatThrownBy(() -> store.open(1, 2)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void shouldKeepTheEarlierWhenALaterOfTheSameIndexBreaksOff() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        store.save(1, 2, stream(SNAPSHOT_DATA));

        assertThatThrownBy(() -> store.save(1, 2, broken(new byte[5]))).isInstanceOf(EOFException.class);

        assertThat(store.path(1, 2)).hasBinaryContent(SNAPSHOT_DATA);
        assertThat(names()).hasSize(1);
    }

    @Test
    void shouldLetAReaderFinishWhenTheSnapshotDataIsReplaced() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        store.save(1, 2, stream(SNAPSHOT_DATA));
        try (InputStream reader = store.open(1, 2)) {
            byte[] begin = reader.readNBytes(1000);

            store.save(1, 2, stream(new byte[3]));

            assertThat(store.path(1, 2)).hasBinaryContent(new byte[3]);
            assertThat(begin).isEqualTo(Arrays.copyOf(SNAPSHOT_DATA, 1000));
            assertThat(reader.readAllBytes()).hasSize(SNAPSHOT_DATA.length - 1000);
        }
    }

    @Test
    void shouldRemoveOnlyLeftoversWhenOpened() throws IOException {
        new FileSnapshotStore(folder).save(1, 2, stream(SNAPSHOT_DATA));
        Files.write(folder.resolve("receiving-123.tmp"), new byte[10]);
        Files.write(folder.resolve("member.wal"), new byte[10]);

        FileSnapshotStore store = new FileSnapshotStore(folder);

        assertThat(names()).containsExactly("0000000000000001-0000000000000002.snap.db", "member.wal");
        assertThat(store.path(1, 2)).hasBinaryContent(SNAPSHOT_DATA);
    }

    @Test
    void shouldKeepOneOfThemWholeWhenTheSameSnapshotComesSeveralTimesAtOnce() throws Exception {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        int senders = 8;
        List<byte[]> versions = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(senders);
        try {
            CyclicBarrier together = new CyclicBarrier(senders);
            List<Future<Long>> saves = new ArrayList<>();
            for (int i = 0; i < senders; i++) {
                byte[] snapshotData = bytes(i, 300_000 + i);
                versions.add(snapshotData);
                saves.add(threads.submit(() -> {
                    together.await();
                    return store.save(1, 2, stream(snapshotData));
                }));
            }
            for (int i = 0; i < senders; i++) {
                assertThat(saves.get(i).get(20, TimeUnit.SECONDS)).isEqualTo(300_000 + i);
            }
        } finally {
            threads.shutdownNow();
        }
        assertThat(names()).hasSize(1);
        assertThat(versions).contains(Files.readAllBytes(store.path(1, 2)));
    }

    @Test
    void shouldMakeTheFolderWhenThereIsNone() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder.resolve("a").resolve("b"));

        assertThat(store.save(1, 2, stream(SNAPSHOT_DATA))).isEqualTo(SNAPSHOT_DATA.length);
    }

    @Test
    void shouldSayWhereWhenTheFolderIsAFile() throws IOException {
        Path file = Files.write(folder.resolve("file"), new byte[1]);

        assertThatThrownBy(() -> new FileSnapshotStore(file))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("cannot keep snapshots in " + file);
    }

    @Test
    void shouldFailWhenTheFolderIsGone() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder.resolve("gone"));
        Files.delete(folder.resolve("gone"));

        assertThatThrownBy(() -> store.save(1, 2, stream(SNAPSHOT_DATA))).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void shouldRemoveOneWhenItIsDeleted() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        store.save(1, 2, stream(SNAPSHOT_DATA));
        store.save(1, 3, stream(SNAPSHOT_DATA));

        assertThat(store.delete(1, 2)).isTrue();
        assertThat(store.delete(1, 2)).isFalse();

        assertThat(names()).containsExactly("0000000000000001-0000000000000003.snap.db");
    }

    @Test
    void shouldRefuseSnapshotDataWhenTheFolderHasItsQuota() throws Exception {
        FileSnapshotStore store = new FileSnapshotStore(folder, SNAPSHOT_DATA.length);
        store.save(1, 2, stream(SNAPSHOT_DATA));

        assertThatThrownBy(() -> store.save(1, 3, stream(SNAPSHOT_DATA)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("has " + SNAPSHOT_DATA.length + " of at most " + SNAPSHOT_DATA.length + " bytes");

        store.delete(1, 2);
        store.save(1, 3, stream(SNAPSHOT_DATA));
    }

    @Test
    void shouldListByTermAndIndexWhenTheFolderAlsoHasOtherFiles() throws IOException {
        FileSnapshotStore store = new FileSnapshotStore(folder);
        store.save(-1, 1, stream(new byte[1]));
        store.save(2, 16, stream(new byte[2]));
        store.save(2, 9, stream(new byte[3]));
        store.save(3, 3, stream(new byte[4]));
        store.delete(3, 3);
        Files.createFile(folder.resolve("receiving-1.tmp"));
        Files.createFile(folder.resolve("other.snap.db"));

        assertThat(store.list())
                .map(each -> List.of(each.term(), each.index(), each.bytes()))
                .containsExactly(List.of(2L, 9L, 3L), List.of(2L, 16L, 2L), List.of(-1L, 1L, 1L));
    }
}
