package dev.rafthttp.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.spi.FileSnapshotStore.Stored;
import dev.rafthttp.testkit.Samples;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileSnapshotStoreSampleTest {
    @Test
    void shouldFindEverySnapshotWhenDirectoryHasVersion1(@TempDir Path directory) throws IOException {
        Key withoutGroup = new Key(0, 3, 1000);
        Key withGroup = new Key(0xab, 7, 42);

        FileSnapshotStore store =
                new FileSnapshotStore(Samples.copy("9380d353b/snapshot-store", directory.resolve("store")));

        assertThat(store.list())
                .extracting(Stored::key, Stored::bytes)
                .containsExactly(tuple(withoutGroup, 19L), tuple(withGroup, 17L));
        assertThat(store.path(withoutGroup)).hasContent("state at index 1000");
        assertThat(store.path(withGroup)).hasContent("state at index 42");
    }
}
