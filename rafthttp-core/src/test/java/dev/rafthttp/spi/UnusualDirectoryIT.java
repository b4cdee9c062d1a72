package dev.rafthttp.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.io.SafeFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests snapshot directories with the limitations of network shares, which Linux's special files also have. */
@EnabledOnOs(OS.LINUX)
class UnusualDirectoryIT {
    /** Even root cannot create a file here, and the file system reports a size of 0. */
    private static final Path PROC = Path.of("/proc/self");

    @Test
    void shouldNameDirectoryThatCannotBeWritten() {
        assertThatThrownBy(() -> new FileSnapshotStore(PROC))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageStartingWith("cannot write to or sync the snapshot directory " + PROC);
    }

    @Test
    void shouldPassProbeWhenDiskIsFull(@TempDir Path directory) throws IOException {
        SafeFiles.probe(Files.createSymbolicLink(directory.resolve("probe"), Path.of("/dev/full")));

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void shouldNotLimitSpaceWhenDiskSizeIsUnknown() throws IOException {
        SnapshotReceiver receiver = new SnapshotReceiver() {
            @Override
            public Path directory() {
                return PROC;
            }

            @Override
            public CompletionStage<Void> receive(
                    Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft) {
                return raft.apply(snapshot);
            }
        };

        assertThat(receiver.freeBytes()).isEqualTo(Long.MAX_VALUE);
    }
}
