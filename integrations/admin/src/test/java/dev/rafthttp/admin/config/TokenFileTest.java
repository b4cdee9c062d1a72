package dev.rafthttp.admin.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenFileTest {
    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void shouldNameEncodingWhenFileHasByteOrderMark(Charset charset, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "\uFEFFsecret\r\n", charset);

        assertThatThrownBy(() -> TokenFile.read(file)).hasMessageEndingWith("UTF-8 without a byte order mark");
    }

    @Test
    void shouldRejectFileWhenSizeExceedsLimit(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "x".repeat(8193));

        assertThatThrownBy(() -> TokenFile.read(file)).hasMessage("file exceeds the limit of 8192 bytes");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no /dev/zero")
    void shouldRejectDeviceFile() {
        assertThatThrownBy(() -> TokenFile.read(Path.of("/dev/zero"))).hasMessage("not a regular file");
    }
}
