package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands that read a trace. */
class TraceCommandsTest {
    private static final String LINE =
            "{\"time\":\"2026-12-24T03:30:00Z\",\"bytes\":9,\"message\":{\"type\":\"%s\",\"from\":\"%d\",\"to\":\"3\",\"term\":\"5\"}}\n";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    private Path folder;

    private int run(String... args) {
        return Main.run(
                args,
                Map.of(),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                new CountDownLatch(1));
    }

    private String trace(String name, long leader) throws IOException {
        return Files.writeString(folder.resolve(name), LINE.formatted("MsgHeartbeat", leader))
                .toString();
    }

    @Test
    void shouldFindNothingWhenRaftHeld() throws IOException {
        assertThat(run("check", trace("one", 1), trace("two", 1))).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).isEqualTo("0 violations of Raft's safety in 2 messages\n");
    }

    @Test
    void shouldEndWithStatusThreeWhenTwoFilesTogetherShowAViolation() throws IOException {
        assertThat(run("check", trace("one", 1), trace("two", 2))).isEqualTo(3);
        assertThat(out.toString(StandardCharsets.UTF_8))
                .startsWith("election-safety: term 5 has two leaders, 1 and 2 [MsgHeartbeat of term 5 from 1 to 3")
                .endsWith("1 violations of Raft's safety in 2 messages\n");
    }

    @Test
    void shouldPrintATraceWhenItIsDecoded() throws IOException {
        assertThat(run("decode", "--stream=trace", trace("one", 1))).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).containsPattern(" 1 +1 → 3 +MsgHeartbeat +term 5 ");
    }

    @Test
    void shouldSayWhatIsWrongWhenThereIsNoFile() {
        assertThat(run("check")).isEqualTo(2);
        assertThat(run("record")).isEqualTo(2);
        assertThat(run("replay")).isEqualTo(2);
        assertThat(run("check", folder.resolve("none").toString())).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains(
                        "check: FILE is missing",
                        "record: FILE is missing",
                        "replay: FILE is missing",
                        "replay: --to is missing",
                        "there is no such file");
    }

    @Test
    void shouldNameEveryErrorWhenAReplayHasWrongOptions() {
        assertThat(run("replay", "--to=ftp://h:1", "trace")).isEqualTo(2);
        assertThat(run("replay", "--to=http://h/raft", "--member-id=xyz", "trace"))
                .isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains(
                        "--to \"ftp://h:1\": expected http(s)://HOST:PORT or unix:/PATH",
                        "--member-id \"xyz\"",
                        "--to \"http://h/raft\": expected http(s)://HOST:PORT/PATH");
    }
}
