package dev.rafthttp.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.bench.report.Chart.Bar;
import dev.rafthttp.bench.report.Chart.Better;
import dev.rafthttp.bench.report.Chart.Kind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PageTest {
    private static final List<Bar> BARS = List.of(
            new Bar("library", Kind.OURS, 105),
            new Bar("sidecar", Kind.OURS, 400),
            new Bar("etcd", Kind.ALTERNATIVE, 200),
            new Bar("tcp", Kind.BASELINE, 100));

    @TempDir
    private Path docs;

    @Test
    void shouldListOnlyResultsThatAreSignificantlyWorseThanUsableTransport() {
        assertThat(new Chart("a", "µs", Better.LOWER, BARS).losses())
                .containsExactly("| µs | sidecar: 400 | etcd: 200 | 2.00 × |");
        assertThat(new Chart("a", "MB/s", Better.HIGHER, BARS).losses())
                .containsExactly("| MB/s | library: 105 | etcd: 200 | 0.53 × |");
    }

    @Test
    void shouldWritePageWithScaledBars() throws IOException {
        new Page("{{run}}: {{a}}", "today", List.of(new Chart("a", "µs", Better.LOWER, BARS))).write(docs);

        assertThat(docs.resolve("design/benchmarks.md"))
                .content(StandardCharsets.UTF_8)
                .isEqualTo("today: ![µs: library 105; sidecar 400; etcd 200; tcp 100](../images/bench-a.svg)");
        assertThat(docs.resolve("images/bench-a.svg"))
                .content(StandardCharsets.UTF_8)
                .containsSubsequence("width=\"105\"", "width=\"400\"", "width=\"200\"", "width=\"100\"");
    }

    @Test
    void shouldReplaceOnlyNamedSection() throws IOException {
        new Page("a\n<!--x-->\nold\n<!--/x-->\nb", "today", List.of()).write(docs);

        Page.replaceSection(Page.fileIn(docs), "x", "new\n");

        assertThat(docs.resolve("design/benchmarks.md")).hasContent("a\n<!--x-->\n\nnew\n\n<!--/x-->\nb");
        assertThatThrownBy(() -> Page.replaceSection(Page.fileIn(docs), "y", "new\n"))
                .hasMessageContaining("<!--y-->");
    }

    @Test
    void shouldWriteNothingWhenChartIsMissing() {
        assertThatThrownBy(() -> new Page("{{b}}", "today", List.of()).write(docs))
                .hasMessageContaining("{{b}}");
        assertThat(docs).isEmptyDirectory();
    }
}
