package dev.rafthttp.admin.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.fixture.DocumentedMetrics;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;

/**
 * Grafana's board and Prometheus' alerts ask only for metrics and labels that docs/reference/metrics.md lists. Other tests compare
 * that page with what is exported.
 */
class QueriesTest {
    private static final Path DOCS = Checkout.resolve("docs");

    /** The name of a metric, and the labels by which its series are chosen. */
    private static final Pattern METRIC =
            Pattern.compile("\\b((?:etcd_network|rafthttp|jvm|process)_[a-z_]+)\\s*(?:\\{([^}]*)})?");

    private static final Pattern CHOSEN_LABEL = Pattern.compile("(\\w+)\\s*(?:=~|!~|!=|=)\\s*\"");
    private static final Pattern GROUP = Pattern.compile("\\bby \\(([^)]*)\\)");

    /** These come from Prometheus and from the format of histograms. */
    private static final Set<String> EVERYWHERE = Set.of("instance", "job", "le");

    /** All values of {@code expr}, wherever they are. JSON is YAML, too. */
    private static List<String> expressions(Object part) {
        List<String> found = new ArrayList<>();
        if (part instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                if (key.equals("expr")) {
                    found.add((String) value);
                } else {
                    found.addAll(expressions(value));
                }
            });
        } else if (part instanceof List<?> list) {
            list.forEach(each -> found.addAll(expressions(each)));
        }
        return found;
    }

    private static void check(String expression) {
        Matcher metric = METRIC.matcher(expression);
        Set<String> known = new HashSet<>(EVERYWHERE);
        while (metric.find()) {
            Set<String> labels = DocumentedMetrics.labelsOf(metric.group(1));
            known.addAll(labels);
            labels.addAll(EVERYWHERE);
            Matcher chosen = CHOSEN_LABEL.matcher(metric.group(2) == null ? "" : metric.group(2));
            while (chosen.find()) {
                assertThat(labels).as(expression).contains(chosen.group(1));
            }
        }
        Matcher group = GROUP.matcher(expression);
        while (group.find()) {
            assertThat(known).as(expression).contains(group.group(1).split(", *"));
        }
    }

    @ParameterizedTest
    @CsvSource({"grafana/rafthttp.json, 35", "prometheus/rules.yml, 18"})
    void shouldAskOnlyForWhatIsExported(String file, int atLeast) throws IOException {
        List<String> expressions = expressions(new Yaml().load(Files.readString(DOCS.resolve(file))));

        assertThat(expressions).hasSizeGreaterThanOrEqualTo(atLeast).allSatisfy(QueriesTest::check);
    }
}
