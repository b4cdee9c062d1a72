package dev.rafthttp.examples.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotFilesTest {
    private static final SnapshotMetadata SNAPSHOT =
            SnapshotMetadata.newBuilder().setTerm(1).setIndex(1).build();

    @TempDir
    private Path directory;

    @Test
    void shouldNotRestoreWhenAnyBitOrSizeHasChanged() throws IOException {
        List<String> digests = new ArrayList<>();
        ReplicatedLines state = new ReplicatedLines((digest, index) -> digests.add(digest));
        state.apply(1, ByteString.copyFromUtf8("a"));
        SnapshotFiles snapshots = new SnapshotFiles(directory);
        snapshots.save(SNAPSHOT, state);
        Path file = snapshots.path(SNAPSHOT);
        byte[] intact = Files.readAllBytes(file);

        for (byte[] damaged : damagedCopies(intact)) {
            Files.write(file, damaged);
            assertThatIOException()
                    .isThrownBy(() -> snapshots.restore(SNAPSHOT, state))
                    .withMessageContaining(file + " is damaged");
        }

        Files.write(file, intact);
        snapshots.restore(SNAPSHOT, state);
        assertThat(digests).hasSize(2).containsOnly(digests.get(0));
    }

    private static List<byte[]> damagedCopies(byte[] intact) {
        List<byte[]> copies = new ArrayList<>();
        for (int bit = 0; bit < intact.length * Byte.SIZE; bit++) {
            copies.add(LogFileTest.flip(intact, bit));
        }
        for (int length = 0; length < intact.length; length++) {
            copies.add(Arrays.copyOf(intact, length));
            copies.add(new byte[length]);
        }
        copies.add(Arrays.copyOf(intact, intact.length + 1));
        return copies;
    }
}
