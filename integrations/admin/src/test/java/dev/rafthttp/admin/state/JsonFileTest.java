package dev.rafthttp.admin.state;

import static dev.rafthttp.testkit.FileOperation.sync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.testkit.FileOperation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonFileTest {
    @TempDir
    private Path directory;

    private record Content(String text) {}

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows cannot sync directories")
    void shouldSyncFileBeforeDirectory() throws IOException {
        Path state = directory.resolve("state");
        JsonFile file = new JsonFile(state.resolve("members.json"));

        assertThat(FileOperation.record(directory, () -> file.write(new Content("b"))))
                .containsSubsequence(sync(directory), sync(state.resolve("members.json.new")), sync(state));
    }

    @Test
    void shouldRejectOversizedFileOnReadAndWrite() throws IOException {
        JsonFile file = new JsonFile(Files.write(directory.resolve("members.json"), new byte[(1 << 20) + 1]));

        assertThatThrownBy(() -> file.read(json -> json)).hasMessageContaining("limit of 1048576 bytes");
        assertThatThrownBy(() -> file.write(new Content("x".repeat(1 << 20)))).hasMessageContaining("limit of 1048576");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        {"cluster":"1"}                         | "put" is missing
        {"cluster":"1","put":{},"removed":[]}   | Not a JSON Array: {}
        {"cluster":"1","put":[{}],"removed":[]} | "id" is missing
        """)
    void shouldReportPathAndCauseWhenFileIsInvalid(String content, String error) throws IOException {
        Path path = Files.writeString(directory.resolve("members.json"), content);
        ChangesFile<MemberId> file = new ChangesFile<>(path, ClusterId.parse("1"), (id, json) -> id, id -> id);

        assertThatThrownBy(file::read)
                .hasMessageContainingAll(path.toString(), error)
                .hasMessageNotContaining("Exception: ");
    }
}
