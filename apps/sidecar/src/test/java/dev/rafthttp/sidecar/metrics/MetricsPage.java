package dev.rafthttp.sidecar.metrics;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The tables of docs/metrics.md, and the same tables made from an answer to {@code GET /metrics}. */
public final class MetricsPage {
    private static final Path PAGE = Path.of("../..", "docs", "metrics.md");
    private static final Pattern ROW = Pattern.compile("\\| `([a-z_]+)` \\| (\\w+) \\| ([^|]*) \\|.*");

    /** {@code # HELP NAME TEXT} or {@code # TYPE NAME TYPE}. */
    private static final Pattern ABOUT = Pattern.compile("# (HELP|TYPE) (\\S+) (.*)");

    private static final Pattern SAMPLE = Pattern.compile("([a-z_]+)(?:\\{(.*)})? \\S+");
    private static final Pattern LABEL = Pattern.compile("([A-Za-z_]+)=\"[^\"]*\"");

    /** Of histograms and summaries. */
    private static final Set<String> OF_THE_FORMAT = Set.of("le", "quantile");

    private static final Pattern SUFFIX = Pattern.compile("_(bucket|count|sum)$");

    private MetricsPage() {}

    /** The rows of a section of the page, by the names of the metrics. */
    public static Map<String, String> section(String title) {
        Map<String, String> rows = new TreeMap<>();
        String current = "";
        for (String line : lines()) {
            Matcher row = ROW.matcher(line);
            if (line.startsWith("#")) {
                current = line.replaceFirst("#+ ", "");
            } else if (current.equals(title) && row.matches()) {
                rows.put(row.group(1), line);
            }
        }
        return rows;
    }

    /** The names of all metrics of the page. */
    public static Set<String> names() {
        return lines().stream()
                .map(ROW::matcher)
                .filter(Matcher::matches)
                .map(row -> row.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * The labels of a metric of the page.
     *
     * @param series its name; for a histogram, also with one of the suffixes of its series
     * @throws AssertionError if the page has no such metric
     */
    static Set<String> labelsOf(String series) {
        for (String line : lines()) {
            Matcher row = ROW.matcher(line);
            if (row.matches() && isOf(series, row.group(1), row.group(2))) {
                return Stream.of(row.group(3).split(", "))
                        .map(label -> label.replace("`", ""))
                        .collect(Collectors.toCollection(TreeSet::new));
            }
        }
        throw new AssertionError("docs/metrics.md has no " + series);
    }

    private static boolean isOf(String series, String metric, String type) {
        return type.equals("histogram")
                ? series.startsWith(metric + "_")
                        && SUFFIX.matcher(series).replaceFirst("").equals(metric)
                : series.equals(metric);
    }

    private static List<String> lines() {
        try {
            return Files.readAllLines(PAGE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The rows that the page must have for what was exported, by the names of the metrics. */
    public static Map<String, String> rows(String exported) {
        Map<String, String> help = new HashMap<>();
        Map<String, String> types = new HashMap<>();
        Map<String, List<String>> labels = new TreeMap<>();
        for (String line : exported.lines().toList()) {
            Matcher about = ABOUT.matcher(line);
            Matcher sample = SAMPLE.matcher(line);
            if (about.matches()) {
                (about.group(1).equals("HELP") ? help : types).put(about.group(2), about.group(3));
            } else if (sample.matches()) {
                String name = types.containsKey(sample.group(1))
                        ? sample.group(1)
                        : SUFFIX.matcher(sample.group(1)).replaceFirst("");
                labels.put(name, labels(sample.group(2) == null ? "" : sample.group(2)));
            } else {
                throw new AssertionError("neither a metric nor a sample: " + line);
            }
        }
        Map<String, String> rows = new TreeMap<>();
        labels.forEach((name, ofName) -> rows.put(
                name,
                "| `" + name + "` | " + types.get(name) + " | " + String.join(", ", ofName) + " | " + help.get(name)
                        + " |"));
        return rows;
    }

    private static List<String> labels(String text) {
        List<String> names = new ArrayList<>();
        Matcher label = LABEL.matcher(text);
        while (label.find()) {
            if (!OF_THE_FORMAT.contains(label.group(1))) {
                names.add("`" + label.group(1) + "`");
            }
        }
        return names;
    }
}
