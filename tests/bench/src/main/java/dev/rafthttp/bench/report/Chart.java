package dev.rafthttp.bench.report;

import dev.rafthttp.bench.measure.Lines;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A horizontal bar chart that compares one metric across transports. The axis starts at zero.
 *
 * @param id the name of the image file and of the page placeholder
 * @param title the metric and its unit
 */
public record Chart(String id, String title, Better better, List<Bar> bars) {
    /**
     * Results that differ by less than this factor are treated as equal, because such differences are within the normal
     * variation between runs.
     */
    private static final double NOISE = 1.1;

    private static final int WIDTH = 720;
    private static final int LABEL_WIDTH = 230;
    private static final int LONGEST_BAR = 400;
    private static final int TOP = 52;
    private static final int ROW = 24;

    /** Whether higher or lower values are better. */
    public enum Better {
        HIGHER,
        LOWER;

        /** Returns whether a value is significantly worse than another. */
        boolean isBehind(double value, double other) {
            return this == HIGHER ? other > value * NOISE : value > other * NOISE;
        }
    }

    /** What a bar measures. */
    public enum Kind {
        /** A configuration of rafthttp. */
        OURS,
        /** A transport that a user could choose instead. */
        ALTERNATIVE,
        /** A lower bound that is not a usable transport. */
        BASELINE
    }

    /** One transport's result. */
    public record Bar(String label, Kind kind, double value) {
        boolean isOurs() {
            return kind == Kind.OURS;
        }

        String number() {
            return Lines.number(value);
        }
    }

    /** Returns the alt text for the chart image, which lists the chart's values. */
    String altText() {
        return title + ": "
                + bars.stream().map(bar -> bar.label() + " " + bar.number()).collect(Collectors.joining("; "));
    }

    /** Returns a table row for each rafthttp result that is significantly worse than the best alternative. */
    List<String> losses() {
        Comparator<Bar> byValue = Comparator.comparingDouble(Bar::value);
        Optional<Bar> rival = bars.stream()
                .filter(bar -> bar.kind() == Kind.ALTERNATIVE)
                .max(better == Better.HIGHER ? byValue : byValue.reversed());
        return rival.stream()
                .flatMap(best -> bars.stream()
                        .filter(bar -> bar.isOurs() && better.isBehind(bar.value(), best.value()))
                        .map(bar -> Lines.format(
                                "| %s | %s: %s | %s: %s | %.2f × |",
                                title,
                                bar.label(),
                                bar.number(),
                                best.label(),
                                best.number(),
                                bar.value() / best.value())))
                .toList();
    }

    /** Renders the chart on a white background, so that it remains readable on dark pages. */
    String svg() {
        double largest = bars.stream().mapToDouble(Bar::value).max().orElseThrow();
        StringBuilder svg = new StringBuilder(Lines.format(
                """
                <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d" \
                font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#212121">
                <rect width="100%%" height="100%%" fill="#fff"/>
                <text x="8" y="20" font-size="15" font-weight="bold">%3$s</text>
                <text x="8" y="38" fill="#616161">%4$s is better</text>
                """, WIDTH, TOP + ROW * bars.size() + 4, title, better == Better.HIGHER ? "Higher" : "Lower"));
        int y = TOP;
        for (Bar bar : bars) {
            long length = Math.max(1, Math.round(LONGEST_BAR * bar.value() / largest));
            svg.append(Lines.format(
                    """
                    <text x="%d" y="%d" text-anchor="end">%s</text>
                    <rect x="%d" y="%d" width="%d" height="18" fill="%s"/>
                    <text x="%d" y="%d">%s</text>
                    """,
                    LABEL_WIDTH - 8,
                    y + 14,
                    bar.label(),
                    LABEL_WIDTH,
                    y,
                    length,
                    bar.isOurs() ? "#3f51b5" : "#b0bec5",
                    LABEL_WIDTH + length + 6,
                    y + 14,
                    bar.number()));
            y += ROW;
        }
        return svg.append("</svg>\n").toString();
    }
}
