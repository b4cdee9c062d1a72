package dev.rafthttp.internal.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import dev.rafthttp.internal.tls.TlsErrors;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SafeFilesTest {
    /** A device that reports a size of 0 but never reaches EOF. */
    private static final Path ENDLESS = Path.of("/dev/zero");

    @TempDir
    private Path directory;

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no file modes")
    void shouldMakeOnlyNewDirectoriesPrivate() throws IOException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));

        SafeFiles.createDirectories(directory.resolve("member/snapshots"));

        assertThat(mode(directory)).isEqualTo("rwxr-xr-x");
        assertThat(mode(directory.resolve("member"))).isEqualTo("rwx------");
        assertThat(mode(directory.resolve("member/snapshots"))).isEqualTo("rwx------");
    }

    @ParameterizedTest
    @ValueSource(strings = {"new", "existing", "link-to-existing", "link-to-new"})
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no file modes")
    void shouldMakeOutputPrivateWhetherOrNotItExists(String name) throws IOException {
        Path existing = Files.writeString(directory.resolve("existing"), "previous content");
        Files.setPosixFilePermissions(existing, PosixFilePermissions.fromString("rw-r--r--"));
        Files.createSymbolicLink(directory.resolve("link-to-existing"), existing);
        Files.createSymbolicLink(directory.resolve("link-to-new"), directory.resolve("new"));
        Path file = directory.resolve(name);

        try (OutputStream out = SafeFiles.newPrivateOutputStream(file)) {
            out.write('x');
        }

        assertThat(file).hasContent("x");
        assertThat(mode(file)).isEqualTo("rw-------");
    }

    @ParameterizedTest
    @ValueSource(strings = {"No space left on device", "Auf dem Gerät ist kein Speicherplatz mehr verfügbar"})
    void shouldRecognizeFullDiskByItsFreeSpaceAlone(String text) throws IOException {
        int size = 4 << 20;
        try (FileSystem disk = Jimfs.newFileSystem(
                Configuration.unix().toBuilder().setMaxSize(size).build())) {
            Path file = disk.getPath("/missing/file");
            assertThatIOException().isThrownBy(() -> SafeFiles.throwUnlessOutOfSpace(new IOException(text), file));

            Files.write(disk.getPath("/filler"), new byte[size]);

            assertThat(SafeFiles.isOutOfSpace(new IOException(text), file)).isTrue();
            assertThat(SafeFiles.isOutOfSpace(new AccessDeniedException(text), file))
                    .isFalse();
        }
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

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
