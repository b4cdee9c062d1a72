package dev.rafthttp.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.read.ListAppender;
import ch.qos.logback.core.spi.FilterReply;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests the text and JSON log formats, including the escaping of untrusted input. */
class LogsTest {
    private static final String UNTRUSTED_TEXT = "said \"a\r\nb\u001b[31mc\u009b31m\u2028d\u202ee\u200ff\"";

    private static final LoggerContext CONTEXT = (LoggerContext) LoggerFactory.getILoggerFactory();

    private static LoggingEvent event(String quoted) {
        return new LoggingEvent(
                LogsTest.class.getName(),
                CONTEXT.getLogger("a"),
                Level.WARN,
                "{} {}",
                new IllegalStateException(quoted),
                new Object[] {"peer", quoted});
    }

    private static String line(LoggingEvent event, boolean json) {
        return new String(
                Logs.encoder(CONTEXT, json ? Logs.Format.JSON : Logs.Format.TEXT)
                        .encode(event),
                StandardCharsets.UTF_8);
    }

    private static String line(boolean json) {
        return line(event(UNTRUSTED_TEXT), json);
    }

    @Test
    void shouldUseApplicationLogbackConfigWhenPresent() {
        LoggerContext context = new LoggerContext();
        Logs.Initial initial = new Logs.Initial();
        initial.setContext(context);

        initial.configure(context);

        assertThat(context.getLogger(Logger.ROOT_LOGGER_NAME).iteratorForAppenders())
                .toIterable()
                .as("appenders from logback-test.xml")
                .isNotEmpty()
                .allMatch(appender -> appender.getClass().equals(ConsoleAppender.class));
    }

    @Test
    void shouldLogOnlyWarningsBeforeOptionsAreParsed(@TempDir Path directory) throws Exception {
        Path program = Files.writeString(directory.resolve("Program.java"), """
                class Program {
                    public static void main(String[] arguments) {
                        org.slf4j.LoggerFactory.getLogger("early").info("fine");
                        org.slf4j.LoggerFactory.getLogger("early").warn("wrong");
                    }
                }
                """);

        Command.Result result = Jvm.source(program).run();

        assertThat(result.stderr().lines()).singleElement().asString().endsWith("WARN  [main] early wrong");
        assertThat(result.stdout()).isEmpty();
        assertThat(result.status()).isZero();
    }

    @Test
    void shouldLogOnlyWarningsOfJettyAtLowestLevel(@TempDir Path directory) throws Exception {
        Path token = Files.writeString(directory.resolve("token"), "PLANTED");

        Command.Result result = Jvm.rafthttp(List.of(
                        "status", "--log-level=trace", "--node=" + FreeUrls.next(), "--node-token-file=" + token))
                .run();

        assertThat(result.status()).isOne();
        assertThat(result.stderr()).doesNotContain("PLANTED", "o.e.j");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lost peer 1: reset; 1 message of member 2  | lost peer one$ (1): reset; 1 message of member 2
            from 8e9e05c52164694d to [8e9e05c52164694d] | from two (8e9e05c52164694d) to [two (8e9e05c52164694d)]
            peer 1.2.3.4:5, peer 1:80, peer 1 (3), peer 3 | peer 1.2.3.4:5, peer 1:80, peer 1 (3), peer 3
            peer two (8e9e05c52164694d), /a/8e9e05c52164694d | peer two (8e9e05c52164694d), /a/8e9e05c52164694d
            """)
    void shouldAddNameOnlyToMemberIds(String message, String expected) {
        Map<String, String> names = Map.of("1", "one$", "8e9e05c52164694d", "two", "3", "3");
        NamingAppender appender = new NamingAppender();
        appender.setNames(id -> Optional.ofNullable(names.get(id.toString())));

        assertThat(appender.withNames(message)).isEqualTo(expected);
    }

    @Test
    void shouldKeepRestOfLineWhenAddingName() {
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        NamingAppender appender = new NamingAppender();
        appender.setContext(CONTEXT);
        appender.addAppender(lines);
        appender.setMaxFlushTime(0);
        appender.setNames(id -> Optional.of("{}"));
        appender.start();
        LoggingEvent event = event("1 is unreachable");

        appender.doAppend(event);
        appender.stop();

        for (boolean json : List.of(false, true)) {
            assertThat(line((LoggingEvent) lines.list.get(0), json))
                    .isEqualTo(line(event, json).replace("peer 1", "peer {} (1)"));
        }
    }

    @Test
    void shouldLogSameFieldsInTextAndJson() {
        LoggingEvent event = event("b is unreachable");

        JsonObject object = JsonParser.parseString(line(event, true)).getAsJsonObject();
        String time = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSXXX")
                .withZone(ZoneId.systemDefault())
                .format(Instant.ofEpochMilli(object.get("timestamp").getAsLong()));
        assertThat(line(event, false).lines())
                .startsWith(
                        "%s %s  [%s] %s %s"
                                .formatted(
                                        time,
                                        object.get("level").getAsString(),
                                        object.get("threadName").getAsString(),
                                        object.get("loggerName").getAsString(),
                                        object.get("formattedMessage").getAsString()),
                        object.getAsJsonObject("throwable").get("className").getAsString() + ": "
                                + object.getAsJsonObject("throwable")
                                        .get("message")
                                        .getAsString());
    }

    @Test
    void shouldStripControlCharactersInTextFormat() {
        String text = line(false);

        assertThat(text.lines().findFirst().orElseThrow()).endsWith("peer said \"a b [31mc 31m d e f\"");
        assertThat(text).contains("IllegalStateException: said").contains("at dev.rafthttp");
        assertThat(text.replace(System.lineSeparator(), "").replaceAll("[\n\t]", ""))
                .doesNotContainPattern("[\\p{Cc}\u2028\u200f\u202e]");
    }

    @Test
    void shouldEscapeControlCharactersInJsonFormat() {
        String text = line(true);

        assertThat(text.strip()).doesNotContainPattern("\\p{Cc}");
        assertThat(JsonParser.parseString(text)
                        .getAsJsonObject()
                        .get("formattedMessage")
                        .getAsString())
                .isEqualTo("peer " + UNTRUSTED_TEXT);
    }

    @Test
    void shouldRateLimitOnlyJettyWarningsPerLogger() {
        Logs.JettyWarnings filter = new Logs.JettyWarnings(() -> 0);
        String parser = "org.eclipse.jetty.http.HttpParser";
        String hosts = "org.eclipse.jetty.util.HostPort";

        assertThat(Stream.of(parser, parser, hosts, "ours", "ours").filter(logger -> {
                    LoggingEvent warning = event("duplicate Host header");
                    warning.setLoggerName(logger);
                    return filter.decide(warning) != FilterReply.DENY;
                }))
                .containsExactly(parser, hosts, "ours", "ours");
    }
}
