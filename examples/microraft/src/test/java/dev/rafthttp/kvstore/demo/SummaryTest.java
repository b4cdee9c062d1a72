package dev.rafthttp.kvstore.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.kv.Replica;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

class SummaryTest {
    @Test
    void shouldExitWithZeroWhenNoProblemsFound() {
        Summary summary = summary(List.of());

        assertThat(summary.exitStatus()).isZero();
        assertThat(printed(summary)).contains("1 (equal)", "none lost").doesNotContain("PROBLEM");
    }

    @Test
    void shouldExitWithOneWhenProblemFound() {
        Summary summary = summary(List.of("key b"));

        assertThat(summary.exitStatus()).isEqualTo(1);
        assertThat(printed(summary)).contains("PROBLEM: key b", "INCONSISTENT").doesNotContain("none lost");
    }

    @Test
    void shouldTruncateProblemListWhenTooLong() {
        List<String> problems =
                IntStream.range(0, 100).mapToObj(each -> "key-" + each + ":").toList();

        assertThat(printed(summary(problems)))
                .contains("PROBLEM: key-0:", "PROBLEM: key-19:", "and 80 more")
                .doesNotContain("key-20:");
    }

    @Test
    void shouldNotRoundShareOfCompactFramesUp() {
        assertThat(printed(summary(List.of()))).containsIgnoringWhitespaces("1 -> 2  10,000  99.9 %  |  12,000  3  4");
    }

    private static Summary summary(List<String> problems) {
        return new Summary(
                1,
                Duration.ofSeconds(1),
                new Histogram(3),
                0,
                Duration.ofSeconds(2),
                List.of(new Replica(new MemberId(1), 10, new TreeMap<>())),
                Map.of(new Links.Link(new MemberId(1), new MemberId(2)), new Links.Counts(9_999, 1, 12_000, 3, 4)),
                problems);
    }

    private static String printed(Summary summary) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        summary.print(new PrintStream(bytes, true, StandardCharsets.UTF_8));
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
