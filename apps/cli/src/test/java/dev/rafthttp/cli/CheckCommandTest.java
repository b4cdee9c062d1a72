package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CheckCommandTest {
    private static final String LINE =
            "{\"time\":\"2026-12-24T03:30:00Z\",\"bytes\":9,\"message\":{\"type\":\"%s\",\"from\":\"%d\","
                    + "\"to\":\"3\",\"term\":\"5\"}}\n";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    private int run(String... args) {
        return Main.run(
                args,
                Map.of(),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                new CountDownLatch(1));
    }

    private String trace(String name, long leader) throws IOException {
        return Files.writeString(directory.resolve(name), LINE.formatted("MsgHeartbeat", leader))
                .toString();
    }

    @Test
    void shouldReportNoViolationsWhenTraceIsSafe() throws IOException {
        assertThat(run("check", trace("one", 1), trace("two", 1))).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8))
                .isEqualTo("messages checked: 2, safety violations: 0" + System.lineSeparator());
    }

    @Test
    void shouldDetectViolationAcrossFiles() throws IOException {
        assertThat(run("check", trace("one", 1), trace("two", 2))).isEqualTo(3);
        assertThat(out.toString(StandardCharsets.UTF_8))
                .startsWith("election-safety: term 5 has two leaders, 1 and 2 [MsgHeartbeat (term 5) from 1 to 3")
                .endsWith("messages checked: 2, safety violations: 1" + System.lineSeparator());
    }

    @Test
    void shouldIgnoreOnlyTheNamedProperty() throws IOException {
        assertThat(run("check", "--ignore", "election-safety", trace("one", 1), trace("two", 2)))
                .isZero();
        assertThat(out.toString(StandardCharsets.UTF_8))
                .isEqualTo("messages checked: 2, safety violations: 0, ignored: 1" + System.lineSeparator());
        assertThat(run("check", "--ignore", "single-vote", trace("one", 1), trace("two", 2)))
                .isEqualTo(3);
        assertThat(run("check", "--ignore", "votes", trace("one", 1))).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("single-vote");
    }

    @Test
    void shouldDrawNamesStepsFaultsAndProofFromSeveralFiles() throws IOException {
        Path page = directory.resolve("page.html");
        Path recorded = Files.writeString(directory.resolve("recorded"), """
                {"names":{"1":"db1"},"report":"no recovery"}
                {"time":"2026-12-24T03:29:00Z","step":"isolate db1"}
                {"time":"2026-12-24T03:29:01Z","fault":"drop","message":{"type":"MsgApp","from":1,"to":2,"term":5}}
                {"time":"2026-12-24T03:29:02Z","step":null}
                """);

        assertThat(run("check", "--diagram", page.toString(), trace("two", 2), recorded.toString()))
                .isEqualTo(3);

        assertThat(Files.readString(page))
                .containsSubsequence(
                        "two leaders",
                        "no recovery",
                        ">db1<",
                        "isolate db1",
                        "proof dropped",
                        "faults are removed",
                        "id='proof-1'");
    }

    @Test
    void shouldFailWhenDiagramWouldOverwriteTraceOrCannotBeWritten() throws IOException {
        assertThat(run("check", "--diagram", trace("one", 1), trace("two", 1))).isEqualTo(2);
        assertThat(run("check", "--diagram", directory + "/none/page.html", trace("one", 1)))
                .isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("ending in .html", "cannot write");
    }

    @Test
    void shouldFailWhenFileIsMissing() {
        assertThat(run("check")).isEqualTo(2);
        assertThat(run("check", directory.resolve("none").toString())).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("FILE", "check: cannot read " + directory);
    }

    @Test
    void shouldReportMissedMessagesAndTruncatedLastLine() throws IOException {
        String line = LINE.formatted("MsgHeartbeat", 1);
        Path trace = Files.writeString(directory.resolve("gaps"), line + "{\"missed\":7}\n" + line.substring(0, 40));

        assertThat(run("check", trace.toString())).isEqualTo(4);

        assertThat(out.toString(StandardCharsets.UTF_8)).startsWith("messages checked: 1,");
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains("line 2: tap missed 7", "line 3 is truncated", "inconclusive");
    }

    @Test
    void shouldBeInconclusiveAfterMissedMessagesUnlessAnyFileShowsViolation() throws IOException {
        String line = LINE.formatted("MsgHeartbeat", 1);
        Path gap = Files.writeString(directory.resolve("gap"), line + "{\"missed\":7}\n");
        Path unfinished = Files.writeString(directory.resolve("unfinished"), line + line.substring(0, 40));
        Path rival = Files.writeString(directory.resolve("rival"), LINE.formatted("MsgHeartbeat", 2));

        assertThat(run("check", unfinished.toString())).isZero();
        assertThat(run("check", gap.toString(), unfinished.toString())).isEqualTo(4);
        assertThat(run("check", gap.toString(), rival.toString())).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"12:00:00  a → b  MsgApp", "{}", "{\"time\":\n{}", "{\"missed\":{}}"})
    void shouldReportLineNumberWhenRecordIsInvalid(String invalid) throws IOException {
        Path trace = Files.writeString(directory.resolve("invalid"), LINE.formatted("MsgHeartbeat", 1) + invalid);

        assertThat(run("check", trace.toString())).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains(trace + ": line 2");
    }

    @ParameterizedTest
    @CsvSource({
        "+999999999-01-01T00:00:00Z, timestamp +999999999-01-01T00:00:00Z is out of range",
        "-999999999-01-01T00:00:00Z, timestamp -999999999-01-01T00:00:00Z is out of range",
        "yesterday, invalid timestamp: expected ISO 8601 format"
    })
    void shouldReportFileAndLineWhenTimestampIsInvalid(String timestamp, String reason) throws IOException {
        String line = LINE.formatted("MsgHeartbeat", 1);
        Path trace =
                Files.writeString(directory.resolve("invalid"), line + line.replace("2026-12-24T03:30:00Z", timestamp));

        assertThat(run("check", trace.toString())).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8).lines())
                .containsExactly("rafthttp check: cannot read " + trace + ": line 2: " + reason);
    }

    @Test
    void shouldSkipBlankLinesAndByteOrderMark() throws IOException {
        String text =
                "\uFEFF" + LINE.formatted("MsgHeartbeat", 1) + "\n \t\n" + LINE.formatted("MsgHeartbeat", 2) + "\n";
        Path trace = Files.writeString(directory.resolve("edited"), text.replace("\n", "\r\n"));

        assertThat(run("check", trace.toString())).isEqualTo(3);
        assertThat(err.size()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"RECORD,\n", "RECORD,", "RECORDRECORD\n", "RECORDRECORD", "{\"time\":\n", "{\"time\":\r\n"})
    void shouldFailWhenLastLineIsMalformedButNotTruncated(String last) throws IOException {
        String violation = LINE.formatted("MsgHeartbeat", 2).strip();
        Path trace = Files.writeString(
                directory.resolve("malformed"), LINE.formatted("MsgHeartbeat", 1) + last.replace("RECORD", violation));

        assertThat(run("check", trace.toString())).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains(trace + ": line 2: malformed JSON");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        "term"    | "trem"                              | unknown field "trem"
        "term"    | "term":"6","term"                   | duplicate JSON key $.message.term
        "time"    | "when"                              | missing field "time"
        "bytes":9 | "group":[]                          | invalid "group": expected a string or a number
        "bytes":9 | "group":"1","from":11,"to":"c"      | write "b" for the decimal ID 11
        }}        | }} x                                | unexpected text after the first value
        """)
    void shouldNameReasonWhenLineIsInvalid(String valid, String invalid, String reason) throws IOException {
        String line = LINE.formatted("MsgHeartbeat", 1);
        Path trace = Files.writeString(directory.resolve("invalid"), line + "\n" + line.replace(valid, invalid));

        assertThat(run("check", trace.toString())).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains(trace + ": line 3: ", reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "UTF-16LE"})
    void shouldNameEncodingWhenTraceIsNotUtf8(Charset charset) throws IOException {
        Path trace = Files.writeString(directory.resolve("wide"), LINE.formatted("MsgHeartbeat", 1), charset);

        assertThat(run("check", trace.toString())).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains(trace + ": line 1: ", "in UTF-8");
    }

    private static String inGroup(long group, long leader) {
        return LINE.formatted("MsgHeartbeat", leader)
                .replace("\"message\"", "\"group\":\"" + group + "\",\"from\":\"a\",\"to\":\"b\",\"message\"");
    }

    @Test
    void shouldCheckGroupsIndependently() throws IOException {
        String trace = Files.writeString(
                        directory.resolve("groups"), inGroup(7, 1) + inGroup(7, 1) + inGroup(8, 2) + inGroup(8, 1))
                .toString();

        assertThat(run("check", trace)).isEqualTo(3);

        assertThat(out.toString(StandardCharsets.UTF_8).replaceAll(" +", " "))
                .contains("in group 8, term 5 has two leaders, 2 and 1", "safety violations: 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n", "{\"missed\":7}\n", "{\"time\":"})
    void shouldExitWithStatusFourWhenTraceHasNoMessage(String content) throws IOException {
        Path trace = Files.writeString(directory.resolve("empty"), content);

        assertThat(run("check", trace.toString())).isEqualTo(4);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("no checkable messages found (0 read)");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldExitWithStatusFourWhenNoMessageCanBeChecked(boolean hasType) throws IOException {
        String typed = LINE.formatted("MsgProp", 1);
        String line = hasType ? typed : typed.replace("\"type\":\"MsgProp\",", "");
        Path trace = Files.writeString(directory.resolve("opaque"), line);

        assertThat(run("check", trace.toString())).isEqualTo(4);
        assertThat(out.size()).isZero();
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("no checkable messages found (1 read)");
    }
}
