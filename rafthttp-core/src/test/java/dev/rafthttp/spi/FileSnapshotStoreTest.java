package dev.rafthttp.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.testkit.FileOperation;
import dev.rafthttp.testkit.FileOperation.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class FileSnapshotStoreTest {
    private static final Key KEY = new Key(0, 6, 42);

    private final List<Envelope> processed = new ArrayList<>();
    private final Path directory;
    private final FileSnapshotStore store;
    private CompletionStage<Void> raftResult = RaftCallback.ACCEPTED;

    FileSnapshotStoreTest(@TempDir Path directory) {
        this.directory = directory;
        store = new FileSnapshotStore(directory);
    }

    private static Envelope snapshot(long from, long term, Key key) {
        Message.Builder message =
                Message.newBuilder().setType(MessageType.MsgSnap).setTerm(term);
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(key.term()).setIndex(key.index());
        return new Envelope(new MemberId(from), key.group(), message.build());
    }

    private CompletionStage<Void> receive(long from, long term, Key key, String data) throws IOException {
        Path staged = Files.writeString(store.directory().resolve("upload-1.tmp"), data);
        return store.receive(snapshot(from, term, key), staged, snapshot -> {
            assertThat(store.path(snapshot)).hasContent(data);
            processed.add(snapshot);
            return raftResult;
        });
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    @Test
    void shouldDeliverMessageAfterDataIsStored() throws IOException {
        assertThat(receive(0xa, 7, KEY, "data")).isCompleted();

        assertThat(processed).containsExactly(snapshot(0xa, 7, KEY));
        assertThat(names()).containsExactly("0000000000000006-000000000000002a.snap.db");
    }

    @Test
    void shouldFormatFileNameWhenKeyHasExtremeValues() throws IOException {
        receive(0xa, 7, new Key(-1, -1, Long.MIN_VALUE), "");
        receive(0xa, 7, new Key(0, 0, 0), "");

        assertThat(names())
                .containsExactly(
                        "0000000000000000-0000000000000000.snap.db",
                        "group-ffffffffffffffff-ffffffffffffffff-8000000000000000.snap.db");
    }

    @Test
    void shouldNotDeliverMessageWhenStoreFails() throws IOException {
        Files.createDirectory(store.path(KEY));

        assertThatThrownBy(() -> receive(0xa, 7, KEY, "data")).isInstanceOf(IOException.class);

        assertThat(processed).isEmpty();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows cannot replace a file that is open")
    void shouldNotAffectOpenReaderWhenDataIsReplaced() throws IOException {
        receive(0xa, 7, KEY, "earlier");
        try (InputStream reader = Files.newInputStream(store.path(KEY))) {
            receive(0xa, 7, KEY, "later");

            assertThat(reader).hasContent("earlier");
        }
    }

    @Test
    void shouldReplaceDataWhenSenderHasHigherTerm() throws IOException {
        receive(0xa, 7, KEY, "of a");

        receive(0xb, 8, KEY, "of b");

        assertThat(store.path(KEY)).hasContent("of b");
    }

    @Test
    void shouldFailWhenRaftRejectsSnapshot() throws IOException {
        raftResult = CompletableFuture.failedFuture(new IllegalStateException("stopped"));
        assertThat(receive(0xa, 7, KEY, "of a")).isCompletedExceptionally();
    }

    @Test
    void shouldReportWhetherDeletedFileExisted() throws IOException {
        receive(0xa, 7, KEY, "of a");
        assertThat(store.delete(KEY)).isTrue();
        assertThat(store.delete(KEY)).isFalse();
    }

    @Test
    void shouldCreateDirectoryWhenMissing() {
        assertThat(new FileSnapshotStore(directory.resolve("a/b")).directory()).isEmptyDirectory();
    }

    @Test
    void shouldReportPathWhenDirectoryIsFile() throws IOException {
        Path file = Files.write(directory.resolve("file"), new byte[1]);

        assertThatThrownBy(() -> new FileSnapshotStore(file))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("cannot create the snapshot directory " + file);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows cannot sync directories")
    void shouldTryWritingAndSyncingAtStart() throws IOException {
        List<FileOperation> operations = FileOperation.record(directory, () -> new FileSnapshotStore(directory, 0));

        assertThat(operations).map(FileOperation::kind).containsExactly(Kind.WRITE, Kind.SYNC, Kind.SYNC);
        assertThat(operations).endsWith(FileOperation.sync(directory));
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void shouldCountAllFilesAgainstQuota() throws IOException {
        receive(0xa, 7, KEY, "12345");
        Files.write(directory.resolve("other"), new byte[3]);

        assertThat(new FileSnapshotStore(directory, 10).freeBytes()).isEqualTo(2);
        assertThat(new FileSnapshotStore(directory, 5).freeBytes()).isZero();
    }

    @Test
    void shouldListSnapshotsInKeyOrderAndIgnoreOtherFiles() throws IOException {
        List<Key> sorted = List.of(new Key(0, 2, 9), new Key(0, 2, 16), new Key(0, -1, 1), new Key(3, 1, 1));
        for (int i = sorted.size() - 1; i >= 0; i--) {
            receive(0xa, 7, sorted.get(i), "x".repeat(i));
        }
        Files.createFile(directory.resolve("upload-2.tmp"));
        Files.createFile(directory.resolve("other.snap.db"));

        assertThat(store.list()).map(FileSnapshotStore.Stored::key).isEqualTo(sorted);
        assertThat(store.list()).map(FileSnapshotStore.Stored::bytes).containsExactly(0L, 1L, 2L, 3L);
    }
}
