package dev.rafthttp.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads figures from the benchmark page, which is the only record of a run. Each method throws an {@link
 * IllegalStateException} if the page lacks the figure.
 */
public record Results(String page) {
    /** Reads {@code design/benchmarks.md} under the given directory. */
    public static Results read(Path docs) throws IOException {
        return new Results(Files.readString(Page.fileIn(docs)));
    }

    /** Returns the commit at which the charts were measured. */
    String commit() {
        return find("(?m)^Commit `([^`]+)`", "commit");
    }

    /** Returns the Java version and the options of the programs in the charts. */
    String java() {
        return find("(?m)^Commit .*?, (Java [^,]+),", "Java version").replaceFirst("with (.*)", "with `$1`");
    }

    /** Returns the value of a bar, which the chart's alternative text states. */
    double bar(String chart, String label) {
        return number(find(
                "[:;] " + Pattern.quote(label) + " ([\\d,.]+)(?:;.*)?]\\(\\.\\./" + Page.imageOf(chart) + "\\)",
                "bar '" + label + "' in chart " + chart));
    }

    /**
     * Returns a cell of a store's table.
     *
     * @param table the beginning of the table's first heading
     */
    double cell(String section, String table, String row, String column) {
        String what = "cell '" + row + "', '" + column + "' in table '" + table + "' of section " + section;
        List<List<String>> lines = find(
                        "(?s)<!--" + section + "-->(?:(?!<!--).)*?\n(\\| " + Pattern.quote(table) + ".*?)\n\n", what)
                .lines()
                .map(line -> Stream.of(line.split("\\|")).map(String::strip).toList())
                .toList();
        int index = lines.get(0).indexOf(column);
        return lines.stream()
                .filter(cells -> index > 0 && cells.get(1).equals(row))
                .mapToDouble(cells -> number(cells.get(index)))
                .findFirst()
                .orElseThrow(() -> missing(what));
    }

    private String find(String regex, String what) {
        Matcher matcher = Pattern.compile(regex).matcher(page);
        if (!matcher.find()) {
            throw missing(what);
        }
        return matcher.group(1);
    }

    private static double number(String text) {
        return Double.parseDouble(text.replace(",", ""));
    }

    private static IllegalStateException missing(String what) {
        return new IllegalStateException("the benchmark page has no " + what);
    }
}
