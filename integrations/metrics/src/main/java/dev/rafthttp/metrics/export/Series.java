package dev.rafthttp.metrics.export;

import java.util.List;
import java.util.stream.Stream;

/** Identifies a time series by its metric and label values. */
record Series(Metric metric, List<String> labels) {
    static Series of(Metric metric, Object... labels) {
        return new Series(metric, Stream.of(labels).map(Object::toString).toList());
    }
}
