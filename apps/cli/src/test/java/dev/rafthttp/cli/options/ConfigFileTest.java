package dev.rafthttp.cli.options;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigFileTest {
    @TempDir
    private Path directory;

    private ConfigFile read(String content, Charset charset) throws IOException {
        Path file = Files.writeString(directory.resolve("config.yaml"), content, charset);
        return ConfigFile.find(List.of("--config-file=" + file), Map.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "Null", "NULL", "~", "[a, null]"})
    void shouldRejectUnquotedNull(String value) {
        assertThatThrownBy(() -> read("name: a\npeer: " + value, UTF_8))
                .hasMessageContainingAll("line 2: unquoted", "peer", "delete the line", "quote the value");
    }

    @Test
    void shouldReadQuotedNullAsTextAndMissingValueAsUnset() throws IOException {
        ConfigFile file = read("\uFEFFa: 'null'\r\nb: \"~\"\r\nc: ~/data # Zürich\r\nd:\r\n", UTF_8);

        assertThat(file.value("a")).isEqualTo("null");
        assertThat(file.value("b")).isEqualTo("~");
        assertThat(file.value("c")).isEqualTo("~/data");
        assertThat(file.value("d")).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "UTF-16, line 1: invalid character encoding",
        "windows-1252, line 2: invalid character encoding",
        "UTF-16LE, line 2: invalid character encoding"
    })
    void shouldNameEncodingWhenFileIsNotUtf8(Charset charset, String problem) {
        assertThatThrownBy(() -> read("name: a\n# Zürich\n", charset))
                .hasMessageEndingWith(problem + "; save the file as UTF-8");
    }

    @Test
    void shouldNameEncodingWhenUtf16IsAlsoValidUtf8() {
        assertThatThrownBy(() -> read("name: a\n", Charset.forName("UTF-16LE")))
                .hasMessageEndingWith("control character U+0000; save the file as UTF-8");
    }

    @Test
    void shouldRejectFileOnlyWhenItExceedsLimit() throws IOException {
        String largest = "name: a\n" + "#      \n".repeat((256 << 10) / 8 - 1);

        assertThat(read(largest, UTF_8).value("name")).isEqualTo("a");
        assertThatThrownBy(() -> read(largest + "\n", UTF_8)).hasMessageEndingWith("exceeds the limit of 256 KiB");
    }

    @Test
    void shouldRejectAliasesWhenTheyExpandBeyondLimit() {
        String content = "name: &x " + "x".repeat(1000) + "\npeer: [" + "*x, ".repeat(1000) + "]";

        assertThatThrownBy(() -> read(content, UTF_8))
                .hasMessageEndingWith("line 2: the values exceed the limit of 256 KiB");
    }

    @ParameterizedTest
    @ValueSource(strings = {"token: a\u00a0", "token:\u00a0a", "\u00a0 token: a", "token: a\u00a0# note"})
    void shouldNameNoBreakSpaceAndItsLine(String line) {
        assertThatThrownBy(() -> read("name: a\n" + line + "\npeer: b\n", UTF_8))
                .hasMessageContaining("line 2: found U+00A0 NO-BREAK SPACE");
    }

    @Test
    void shouldAcceptNoBreakSpaceInCommentOrAsEscape() throws IOException {
        assertThat(read("# a\u00a0b\ntoken: \"a\\u00a0\" # c\u00a0d", UTF_8).value("token"))
                .isEqualTo("a\u00a0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"“a”", "‘a’", "„a“", "«a»", "＂a＂", "“a\"", "a”", "[a, “b”]", "“a” # note"})
    void shouldRejectValueWhenItsQuotesAreTypographic(String value) {
        assertThatThrownBy(() -> read("name: a\ntoken: " + value, UTF_8))
                .hasMessageMatching(".*line 2: found U\\+.* QUOTATION MARK around the value of token.*");
    }

    @ParameterizedTest
    @CsvSource({"\"“a”\", “a”", "a’s, a’s", "a # “b”, a"})
    void shouldAcceptTypographicQuoteWhenItIsQuotedOrNotAroundValue(String text, String value) throws IOException {
        assertThat(read("token: " + text, UTF_8).value("token")).isEqualTo(value);
    }

    @Test
    void shouldRejectManyNodesBeforeBuildingThem() {
        assertThatThrownBy(() -> read("name: [" + "?,".repeat(130_000) + "]", UTF_8))
                .hasMessageEndingWith("more than 10000 keys, values and collections");
    }
}
