package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.eclipse.jetty.server.Handler;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests token matching and the token file permission check. */
class ApiTokenTest {
    @TempDir
    Path directory;

    private Path file() throws IOException {
        return Files.writeString(directory.resolve("token"), "s3cret\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Bearer s3cret", "bearer s3cret", "Bearer  s3cret "})
    void shouldAcceptValidBearerToken(String authorization) throws Exception {
        assertThat(new ApiToken(TokenFile.read(file())).matches(authorization)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "Bearer",
                "Bearer ",
                "Bearer s",
                "Bearer s3cre",
                "Bearer s3cret2",
                "Bearer S3cret",
                "Bearer s3cr\u00e9t",
                "Bearer s3cret, Bearer s3cret",
                "Basic s3cret",
                "s3cret"
            })
    void shouldRejectInvalidAuthorizationHeader(String authorization) throws Exception {
        assertThat(new ApiToken(TokenFile.read(file())).matches(authorization)).isFalse();
    }

    @Test
    void shouldReloadTokenWhenFileChanges() throws Exception {
        ApiToken token = new ApiToken(TokenFile.read(file()));

        Files.writeString(directory.resolve("token"), "new\n");
        assertThat(token.matches("Bearer new")).isTrue();
        assertThat(token.matches("Bearer s3cret")).isFalse();

        Files.writeString(directory.resolve("token"), "\n");
        assertThat(token.matches("Bearer new"))
                .as("previous token stays valid while the file is empty")
                .isTrue();
        assertThat(token.matches("Bearer ")).isFalse();
    }

    private LogLines start(String mode) throws Exception {
        Path file = Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString(mode));
        LogLines lines = LogLines.of(ApiToken.class);
        try (ApiServer server = new ApiServer(
                FreeUrls.next(), Optional.of(TokenFile.read(file)), Optional.empty(), new Handler.Sequence())) {
            server.start();
        }
        return lines;
    }

    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no POSIX permissions")
    @ParameterizedTest
    @ValueSource(strings = {"rw-r--r--", "rw-----w-", "rw-rw----", "rwxrwxrwx"})
    void shouldWarnWhenTokenFileIsInsecure(String mode) throws Exception {
        try (LogLines lines = start(mode)) {
            assertThat(lines.texts())
                    .singleElement()
                    .asString()
                    .contains("is accessible to other local users (mode " + mode + ")");
        }
    }

    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no POSIX permissions")
    @ParameterizedTest
    @ValueSource(strings = {"rw-------", "r--------", "r--r-----", "rw-r-----"})
    void shouldNotWarnWhenTokenFileIsPrivate(String mode) throws Exception {
        try (LogLines lines = start(mode)) {
            assertThat(lines.texts()).isEmpty();
        }
    }
}
