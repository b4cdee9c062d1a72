package dev.rafthttp.metrics.export;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The values of one metric, by the values of its labels. Values with the same labels are added: in a relay, several
 * transports send to one member, and etcd's labels do not tell them apart. Used by one thread.
 */
final class Samples {
    private final Map<List<String>, Double> numbers = new LinkedHashMap<>();
    private final Map<List<String>, Durations.Counted> durations = new LinkedHashMap<>();

    void add(long value, Object... labels) {
        add((double) value, labels);
    }

    void add(double value, Object... labels) {
        numbers.merge(texts(labels), value, Double::sum);
    }

    void add(Durations value, Object... labels) {
        durations.merge(texts(labels), value.counted(), Durations.Counted::plus);
    }

    private static List<String> texts(Object... labels) {
        return List.of(labels).stream().map(Object::toString).toList();
    }

    Map<List<String>, Double> numbers() {
        return numbers;
    }

    Map<List<String>, Durations.Counted> durations() {
        return durations;
    }

    @Override
    public String toString() {
        return numbers + " " + durations;
    }
}
