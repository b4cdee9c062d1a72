package dev.rafthttp.metrics.export;

import java.util.List;
import java.util.stream.Stream;

/** A metric with a value for each of its labels. */
record Series(Metric metric, List<String> labels) {
    static Series of(Metric metric, Object... labels) {
        return new Series(metric, Stream.of(labels).map(Object::toString).toList());
    }
}
