package dev.rafthttp.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class PageTest {
    private static Report report(String name, Outcome outcome, String happened) {
        Result result = new Result("a.b", "rule", "a frame", "it ends", outcome, happened);
        return new Report(name, "etcd", "2026-12-18", List.of(result));
    }

    @Test
    void shouldReplaceOnlyTheResultsAndPutThoseTogetherThatDidTheSame() {
        String page = "before\n" + Page.BEGIN + "old\n" + Page.END + "after\n";

        String changed = Page.withResults(
                page,
                List.of(
                        report("one", Outcome.PASSED, "it ended"),
                        report("two", Outcome.FAILED, "it went | on"),
                        report("three", Outcome.FAILED, "it went | on")));

        assertThat(changed)
                .startsWith("before\n" + Page.BEGIN)
                .endsWith(Page.END + "after\n")
                .doesNotContain("old")
                .contains("| one | etcd | 2026-12-18 | 1 | 0 | 0 | 0 |")
                .contains("| `a.b` | a frame | it ends | two, three: it went \\| on |");
    }

    @Test
    void shouldRefuseAPageWithoutAPlaceForResults() {
        assertThatThrownBy(() -> Page.withResults("nothing", List.of())).isInstanceOf(IllegalArgumentException.class);
    }
}
