package dev.rafthttp.bench.report;

import dev.rafthttp.bench.compare.Contender;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Metric;
import dev.rafthttp.bench.measure.Spread;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A horizontal bar chart that compares one metric across transports. The axis starts at zero. A bar shows the median, and a whisker the range.
 *
 * @param id the name of the image file and of the page placeholder
 * @param title the metric and its unit
 */
record Chart(String id, String title, Better better, List<Bar> bars) {
    /** A smaller factor is not worth listing as a loss, even if it is reproducible. */
    private static final double MIN_LOSS = 1.1;

    private static final int WIDTH = 720;
    private static final int LABEL_WIDTH = 170;
    private static final int LONGEST_BAR = 340;
    private static final int TOP = 52;
    private static final int ROW = 24;

    /** Whether higher or lower values are better. */
    enum Better {
        HIGHER,
        LOWER;

        static Better of(Metric metric) {
            return metric == Metric.MESSAGES || metric == Metric.MEGABYTES ? HIGHER : LOWER;
        }

        /** Returns how many times worse one median is than another. The factor is below 1 if it is better. */
        double lossFactor(Spread value, Spread other) {
            return this == HIGHER ? other.median() / value.median() : value.median() / other.median();
        }
    }

    /** One transport's result. */
    record Bar(Contender contender, Spread value) {
        String color() {
            if (contender.isOurs()) {
                return contender.hasTls() ? "#7986cb" : "#d1d6f0";
            }
            return contender.hasTls() ? "#a7b6bd" : "#e3e8ea";
        }

        @Override
        public String toString() {
            return contender.title() + ": " + value;
        }
    }

    /** Returns the alt text for the chart image, which lists the chart's values. */
    String altText() {
        return title + ". " + bars.stream().map(Bar::toString).collect(Collectors.joining("; "));
    }

    /** Returns a table row for each rafthttp result that is clearly worse than an alternative, both with TLS. */
    List<String> losses() {
        List<String> rows = new ArrayList<>();
        for (Bar ours : barsWithTls(true)) {
            barsWithTls(false).stream()
                    .filter(other -> isLoss(ours.value(), other.value()))
                    .max(Comparator.comparingDouble(other -> better.lossFactor(ours.value(), other.value())))
                    .ifPresent(best -> rows.add(Lines.format(
                            "| %s | %s | %s | %s |",
                            title,
                            ours.contender().title(),
                            best.contender().title(),
                            ours.value().dividedBy(best.value()))));
        }
        return rows;
    }

    private List<Bar> barsWithTls(boolean isOurs) {
        return bars.stream()
                .filter(bar -> bar.contender().hasTls() && bar.contender().isOurs() == isOurs)
                .toList();
    }

    private boolean isLoss(Spread ours, Spread other) {
        return ours.differsFrom(other) && better.lossFactor(ours, other) > MIN_LOSS;
    }

    /** Renders the chart on a white background, so that it remains readable on dark pages. */
    String svg() {
        double scale = LONGEST_BAR
                / bars.stream().mapToDouble(bar -> bar.value().max()).max().orElseThrow();
        StringBuilder svg = new StringBuilder(Lines.format(
                """
                <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d" \
                font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#212121">
                <rect width="100%%" height="100%%" fill="#fff"/>
                <text x="8" y="20" font-size="15" font-weight="bold">%3$s</text>
                <text x="8" y="38" fill="#616161">%4$s is better. Median and range of the rounds, with mutual TLS unless stated.</text>
                """, WIDTH, TOP + ROW * bars.size() + 4, title, better == Better.HIGHER ? "Higher" : "Lower"));
        int y = TOP;
        for (Bar bar : bars) {
            long right = Math.round(scale * bar.value().max());
            svg.append(Lines.format(
                    """
                    <g transform="translate(%d %d)">
                    <text x="-8" y="14" text-anchor="end">%s</text>
                    <rect width="%d" height="18" fill="%s"/>
                    <path d="M%d 5v8m0 -4H%dm0 -4v8" fill="none" stroke="#212121"/>
                    <text x="%d" y="14">%s</text>
                    </g>
                    """,
                    LABEL_WIDTH,
                    y,
                    bar.contender().title(),
                    Math.max(1, Math.round(scale * bar.value().median())),
                    bar.color(),
                    Math.round(scale * bar.value().min()),
                    right,
                    right + 6,
                    bar.value()));
            y += ROW;
        }
        return svg.append("</svg>\n").toString();
    }
}
