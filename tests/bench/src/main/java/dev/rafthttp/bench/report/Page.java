package dev.rafthttp.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Renders the benchmark page from a template. The placeholders are <code>{{run}}</code>, <code>{{losses}}</code>, and
 * <code>{{ID}}</code> for each chart.
 *
 * @param run a description of the command, commit and machine
 */
public record Page(String template, String run, List<Chart> charts) {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\{([\\w-]+)}}");

    /**
     * Writes {@code design/benchmarks.md} and {@code images/bench-ID.svg} under the given directory.
     *
     * @throws IllegalStateException if the template refers to a missing chart
     */
    public void write(Path docs) throws IOException {
        Map<String, String> values = new HashMap<>();
        values.put("run", run);
        values.put(
                "losses",
                charts.stream().flatMap(chart -> chart.losses().stream()).collect(Collectors.joining("\n")));
        charts.forEach(chart -> values.put(chart.id(), "![" + chart.altText() + "](../" + imageOf(chart.id()) + ")"));
        String text = PLACEHOLDER.matcher(template).replaceAll(found -> {
            String value = values.get(found.group(1));
            if (value == null) {
                throw new IllegalStateException("no measurement for template placeholder " + found.group());
            }
            return Matcher.quoteReplacement(value);
        });
        Files.createDirectories(docs.resolve("design"));
        Files.writeString(fileIn(docs), text);
        Files.createDirectories(docs.resolve("images"));
        for (Chart chart : charts) {
            Files.writeString(docs.resolve(imageOf(chart.id())), chart.svg());
        }
    }

    /**
     * Replaces the text between {@code <!--NAME-->} and {@code <!--/NAME-->} in an existing page.
     *
     * @throws IllegalStateException if the page has no such section
     */
    public static void replaceSection(Path file, String name, String text) throws IOException {
        String page = Files.readString(file);
        String opening = "<!--" + name + "-->\n";
        int start = page.indexOf(opening);
        int end = page.indexOf("<!--/" + name + "-->");
        if (start < 0 || end < start) {
            throw new IllegalStateException("missing or unterminated section " + opening.strip() + " in " + file);
        }
        Files.writeString(file, page.substring(0, start) + opening + "\n" + text + "\n" + page.substring(end));
    }

    /** Returns the benchmark page under a documentation directory. */
    public static Path fileIn(Path docs) {
        return docs.resolve("design/benchmarks.md");
    }

    static String imageOf(String chart) {
        return "images/bench-" + chart + ".svg";
    }
}
