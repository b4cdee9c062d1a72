package dev.rafthttp.bench.writes;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of one measurement of one store.
 *
 * @param figures those that apply to the store
 * @param failedWrites writes that the store rejected, for example because its leader changed
 */
record Sample(Map<Figure, Double> figures, long failedWrites) {
    /** The first word of a sample that another process prints. */
    static final String LINE = "sample";

    static final Sample EMPTY = new Sample(Map.of(), 0);

    Sample with(Figure figure, double value) {
        Map<Figure, Double> more = new EnumMap<>(Figure.class);
        more.putAll(figures);
        more.put(figure, value);
        return new Sample(Collections.unmodifiableMap(more), failedWrites);
    }

    /** This sample in one line, for {@link #parse}. */
    String toLine() {
        return figures.entrySet().stream()
                .map(figure -> " " + figure.getKey() + "=" + figure.getValue())
                .collect(Collectors.joining("", LINE + " " + failedWrites, ""));
    }

    static Sample parse(String line) {
        String[] words = line.split("[ =]", -1);
        Sample sample = new Sample(Map.of(), Long.parseLong(words[1]));
        for (int i = 2; i < words.length; i += 2) {
            sample = sample.with(Figure.valueOf(words[i]), Double.parseDouble(words[i + 1]));
        }
        return sample;
    }
}
