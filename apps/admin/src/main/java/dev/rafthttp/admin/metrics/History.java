package dev.rafthttp.admin.metrics;

import dev.rafthttp.internal.util.LogLimiter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the values of some metrics for a quarter of an hour, so that the dashboard can show charts as soon as it is opened.
 * Its memory is bounded: it has a fixed number of samples, and series beyond a number are left out.
 *
 * <p>A thread of its own takes the samples. Any thread may read. Guarded by its own lock, which is not held while the
 * metrics are read.
 */
public final class History implements AutoCloseable {
    /** Short enough to see a peak, and long enough to cost nothing. */
    static final Duration INTERVAL = Duration.ofSeconds(5);

    static final Duration WINDOW = Duration.ofMinutes(15);

    private static final int SAMPLES = (int) WINDOW.dividedBy(INTERVAL);

    /** Together 6 MiB. A peer has about 30 series, and each pair of a relay's members about 20. */
    static final int MAX_SERIES = 4096;

    private static final Logger LOG = LoggerFactory.getLogger(History.class);

    private final Supplier<MetricSnapshots> metrics;
    private final LogLimiter failures = new LogLimiter(System::nanoTime);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "history");
        thread.setDaemon(true);
        return thread;
    });

    // Guarded by this. Sample n is at the index n % SAMPLES.
    private final Instant[] times = new Instant[SAMPLES];
    private final Map<Name, double[]> series = new LinkedHashMap<>();
    private long taken;

    /** What distinguishes a series: the metric and its labels. */
    private record Name(String metric, Labels labels) {}

    /**
     * The values of one series.
     *
     * @param values one for each of the times; NaN where the series did not exist
     */
    record Series(String metric, Labels labels, List<Double> values) {}

    /** What was sampled. */
    record Samples(List<Instant> times, List<Series> series) {}

    /** @param metrics read for each sample */
    public History(Supplier<MetricSnapshots> metrics) {
        this.metrics = metrics;
    }

    /** Takes the first sample now. */
    public void start() {
        timer.scheduleAtFixedRate(this::sampleOrLog, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void sampleOrLog() {
        try {
            sample(Instant.now());
        } catch (RuntimeException | Error e) {
            // If it were thrown, there would be no further sample.
            long suppressed = failures.acquire();
            if (suppressed >= 0) {
                LOG.warn("the history has no sample; {} more since the last such line", suppressed, e);
            }
        }
    }

    void sample(Instant now) {
        Map<Name, Double> values = new LinkedHashMap<>();
        for (MetricSnapshot metric : metrics.get()) {
            read(metric, values);
        }
        synchronized (this) {
            int at = (int) (taken % SAMPLES);
            times[at] = now;
            taken++;
            series.values().forEach(ring -> ring[at] = Double.NaN);
            values.forEach((name, value) -> {
                double[] ring = series.get(name);
                if (ring == null && series.size() < MAX_SERIES) {
                    ring = new double[SAMPLES];
                    Arrays.fill(ring, Double.NaN);
                    series.put(name, ring);
                }
                if (ring != null) {
                    ring[at] = value;
                }
            });
            series.values().removeIf(ring -> Arrays.stream(ring).allMatch(Double::isNaN));
        }
    }

    /** Names the values as Prometheus' text format does. */
    private static void read(MetricSnapshot metric, Map<Name, Double> values) {
        String name = metric.getMetadata().getPrometheusName();
        if (metric instanceof CounterSnapshot counter) {
            counter.getDataPoints()
                    .forEach(each -> values.put(new Name(name + "_total", each.getLabels()), each.getValue()));
        } else if (metric instanceof GaugeSnapshot gauge) {
            gauge.getDataPoints().forEach(each -> values.put(new Name(name, each.getLabels()), each.getValue()));
        } else if (metric instanceof HistogramSnapshot histogram) {
            histogram.getDataPoints().forEach(each -> {
                values.put(new Name(name + "_count", each.getLabels()), (double) each.getCount());
                values.put(new Name(name + "_sum", each.getLabels()), each.getSum());
            });
        }
    }

    /** The samples that were taken after a time, the oldest first. */
    synchronized Samples after(Instant time) {
        List<Integer> found = new ArrayList<>();
        for (long n = Math.max(0, taken - SAMPLES); n < taken; n++) {
            int at = (int) (n % SAMPLES);
            if (times[at].isAfter(time)) {
                found.add(at);
            }
        }
        List<Series> all = new ArrayList<>();
        series.forEach((name, ring) -> {
            List<Double> values = found.stream().map(at -> ring[at]).toList();
            if (!values.stream().allMatch(value -> value.isNaN())) {
                all.add(new Series(name.metric(), name.labels(), values));
            }
        });
        return new Samples(found.stream().map(at -> times[at]).toList(), all);
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }

    @Override
    public synchronized String toString() {
        return "history of " + series.size() + " series, " + taken + " samples taken";
    }
}
