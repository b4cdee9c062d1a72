package dev.rafthttp.internal.io;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryDirectoryTest {
    @TempDir
    Path parent;

    @Test
    void shouldDeleteDirectoryOnlyOnceItsProcessHasEnded() throws IOException {
        Path unrelated = Files.createDirectory(parent.resolve("test-123"));
        try (TemporaryDirectory own = TemporaryDirectory.create(parent, "test")) {
            TemporaryDirectory.create(parent, "test").close();
            Path others;
            try (ChildProcess other = Jvm.main(List.of(), Holder.class, List.of(parent.toString()))
                    .startPiped()) {
                others = Path.of(other.process().inputReader().readLine());
                TemporaryDirectory.create(parent, "test").close();
                assertThat(others).exists();
                other.kill();
            }
            assertThat(others).exists();

            TemporaryDirectory.create(parent, "test").close();

            assertThat(others).doesNotExist();
            assertThat(own.path()).isEmptyDirectory();
        }
        assertThat(parent.toFile().listFiles()).containsExactly(unrelated.toFile());
    }

    /** Prints the path of a file in a temporary directory, and waits. */
    static final class Holder {
        private Holder() {}

        public static void main(String[] args) throws IOException {
            try (TemporaryDirectory directory = TemporaryDirectory.create(Path.of(args[0]), "test")) {
                System.out.println(Files.createFile(directory.path().resolve("upload")));
                System.in.read();
            }
        }
    }
}
