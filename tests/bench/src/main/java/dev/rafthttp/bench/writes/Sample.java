package dev.rafthttp.bench.writes;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of one measurement of a store.
 *
 * @param figures the metrics that apply to the store
 * @param failedWrites the number of rejected writes, for example during a leader change
 */
record Sample(Map<Figure, Double> figures, long failedWrites) {
    /** Prefix of a serialized sample. */
    static final String LINE = "sample";

    static final Sample EMPTY = new Sample(Map.of(), 0);

    Sample with(Figure figure, double value) {
        Map<Figure, Double> more = new EnumMap<>(Figure.class);
        more.putAll(figures);
        more.put(figure, value);
        return new Sample(Collections.unmodifiableMap(more), failedWrites);
    }

    /** Serializes this sample as one line for {@link #parse}. */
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
