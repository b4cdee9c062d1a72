package dev.rafthttp.internal.util;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.tls.TlsErrors;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class SafeFilesTest {
    /** A device that reports a size of 0 but never reaches EOF. */
    private static final Path ENDLESS = Path.of("/dev/zero");

    @TempDir
    private Path directory;

    @Test
    void shouldReadFileOnlyWhenWithinSizeLimit() throws IOException {
        Path file = Files.write(directory.resolve("file"), new byte[10]);

        assertThat(SafeFiles.read(file, 10).orElseThrow()).hasSize(10);
        assertThat(SafeFiles.read(file, 9)).isEmpty();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no /dev/zero")
    void shouldRejectDeviceAsTlsFile() {
        assertThat(TlsErrors.in(PeerTls.mutual(ENDLESS, ENDLESS, ENDLESS)))
                .hasSize(3)
                .allSatisfy(error -> assertThat(error.toString()).contains("not a regular file"));
    }

    @Test
    @DisabledOnOs(
            value = OS.WINDOWS,
            disabledReason = "Windows creates symbolic links only with a privilege, and Wine never")
    void shouldCreateParentDirectoriesBelowSymlink() throws IOException {
        Path link =
                Files.createSymbolicLink(directory.resolve("link"), Files.createDirectory(directory.resolve("real")));

        SafeFiles.createDirectories(link);
        SafeFiles.createDirectories(link.resolve("a/b"));

        assertThat(directory.resolve("real/a/b")).isDirectory();
    }
}
