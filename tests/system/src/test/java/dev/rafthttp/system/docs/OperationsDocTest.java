package dev.rafthttp.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The documentation explains every warning and error that the sources can log, and every alert. */
class OperationsDocTest {
    private static final Path ROOT = Checkout.root();
    private static final Path OPERATIONS = ROOT.resolve(Path.of("docs", "guides", "operations.md"));
    private static final Path LOG_MESSAGES = ROOT.resolve(Path.of("docs", "reference", "log-messages.md"));

    /** All that runs beside or in a member. */
    private static final List<String> SOURCES = List.of(
            "rafthttp-core/src/main/java",
            "rafthttp-client/src/main/java",
            "rafthttp-server/src/main/java",
            "integrations/metrics/src/main/java",
            "apps/admin/src/main/java",
            "apps/cli/src/main/java",
            "apps/relay/src/main/java",
            "apps/sidecar/src/main/java",
            "clients/java/src/main/java",
            "integrations/microraft/src/main/java",
            "integrations/safety/src/main/java",
            "examples/kvstore/src/main/java/dev/rafthttp/kvstore/node",
            "examples/kvstore/src/main/java/dev/rafthttp/kvstore/kv",
            "examples/kvstore/src/main/java/dev/rafthttp/kvstore/store");

    /** A call of a logger, up to its first argument. {@code atLevel} chooses between WARN and INFO. */
    private static final Pattern CALL =
            Pattern.compile("\\bLOG\\s*\\.(?:(warn|error)\\(|atLevel\\([^;]*?Level\\.WARN[^;]*?\\.log\\()\\s*");

    private static final String LITERAL = "\"(?:[^\"\\\\]|\\\\.)*\"";
    private static final Pattern TEXT = Pattern.compile(LITERAL + "(?:\\s*\\+\\s*" + LITERAL + ")*");
    private static final Pattern PART = Pattern.compile("\"((?:[^\"\\\\]|\\\\.)*)\"");

    /** The end of lines of which only some are written. */
    private static final Pattern SUPPRESSED = Pattern.compile("; … more\\b.* since the last such line$");

    private static final Pattern ROW = Pattern.compile("\\| (WARN|ERROR) \\| `(.*?)` \\|.*");
    private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");
    private static final Pattern ALERT_ROW = Pattern.compile("(?m)^\\| `(Rafthttp\\w+)` \\|");

    private static Stream<Path> javaFiles(String folder) {
        try (Stream<Path> files = Files.walk(ROOT.resolve(folder))) {
            return files.filter(file -> file.toString().endsWith(".java")).toList().stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Stream<String> logged(Path file) {
        String source = read(file);
        return CALL.matcher(source).results().map(call -> {
            Matcher text = TEXT.matcher(source).region(call.end(), source.length());
            assertThat(text.lookingAt())
                    .as("%s logs something else than a text with {}", file)
                    .isTrue();
            String level = "error".equals(call.group(1)) ? "ERROR" : "WARN";
            return level + " " + asOnThePage(text.group());
        });
    }

    private static String asOnThePage(String literals) {
        String text = PART.matcher(literals)
                .results()
                .map(part -> part.group(1))
                .collect(Collectors.joining())
                .replace("\\\"", "\"")
                .replace("{}", "…")
                .replace("……", "…");
        return SUPPRESSED.matcher(text).replaceFirst("");
    }

    private static Set<String> groups(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void shouldExplainWhatTheSourcesLog() {
        Set<String> logged = SOURCES.stream()
                .flatMap(OperationsDocTest::javaFiles)
                .flatMap(OperationsDocTest::logged)
                .collect(Collectors.toCollection(TreeSet::new));
        Set<String> explained = read(LOG_MESSAGES)
                .lines()
                .flatMap(line -> ROW.matcher(line).results())
                .map((MatchResult row) -> row.group(1) + " " + row.group(2))
                .collect(Collectors.toCollection(TreeSet::new));

        assertThat(logged).hasSizeGreaterThan(70);
        assertThat(String.join("\n", explained)).isEqualTo(String.join("\n", logged));
    }

    @Test
    void shouldSayWhatToDoAboutEachAlert() {
        Path rules = ROOT.resolve(Path.of("docs", "prometheus", "rules.yml"));

        assertThat(groups(ALERT_ROW, read(OPERATIONS))).isNotEmpty().isEqualTo(groups(ALERT, read(rules)));
    }
}
