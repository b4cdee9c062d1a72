package dev.rafthttp.admin.state;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class DirectoryLockIT {
    @Test
    void shouldLockDirectoryWhenDiskIsFull(@TempDir Path directory) throws IOException {
        Files.createSymbolicLink(directory.resolve(DirectoryLock.NAME), Path.of("/dev/full"));

        try (DirectoryLock held = DirectoryLock.acquire(directory, "the first")) {
            assertThatExceptionOfType(DirectoryInUseException.class)
                    .isThrownBy(() -> DirectoryLock.acquire(held.directory(), "the second"));
        }
    }
}
