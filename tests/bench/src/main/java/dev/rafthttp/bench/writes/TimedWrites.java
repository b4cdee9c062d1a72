package dev.rafthttp.bench.writes;

import dev.rafthttp.testkit.WriteLoad;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * The result of running a {@link WriteLoad} at full speed.
 *
 * @param latencies the latencies of acknowledged writes, in nanoseconds
 * @param nanos the duration of the load
 */
record TimedWrites(Histogram latencies, long failed, long nanos) {
    static final int DIGITS = 3;

    /**
     * Writes for the given duration. Each client writes at least once.
     *
     * @throws IllegalStateException if no write was acknowledged
     */
    static TimedWrites run(List<? extends Writer> writers, int seconds) throws InterruptedException {
        List<Histogram> histograms = new ArrayList<>();
        List<WriteLoad.Client> clients = new ArrayList<>();
        for (Writer writer : writers) {
            Histogram latencies = new Histogram(DIGITS);
            histograms.add(latencies);
            clients.add(number -> {
                long start = System.nanoTime();
                writer.write();
                latencies.recordValue(System.nanoTime() - start);
            });
        }
        long start = System.nanoTime();
        WriteLoad load = WriteLoad.start(clients, Duration.ZERO);
        try (load) {
            TimeUnit.SECONDS.sleep(seconds);
        }
        long nanos = System.nanoTime() - start;
        if (load.acknowledged() == 0) {
            throw new IllegalStateException("all " + load.failed() + " writes failed");
        }
        Histogram all = new Histogram(DIGITS);
        histograms.forEach(all::add);
        return new TimedWrites(all, load.failed(), nanos);
    }

    /** Divides a total by the number of acknowledged writes. */
    double perWrite(double total) {
        return total / latencies.getTotalCount();
    }

    /**
     * @param rate the figure for the requests per second
     * @param cpuNanos the CPU time that the store's processes used during the load
     */
    Sample sample(Figure rate, long cpuNanos) {
        return new Sample(Map.of(), failed)
                .with(rate, latencies.getTotalCount() / (nanos / 1e9))
                .with(Figure.P50, latencies.getValueAtPercentile(50) / 1e6)
                .with(Figure.P99, latencies.getValueAtPercentile(99) / 1e6)
                .with(Figure.CPU, perWrite(cpuNanos / 1e3));
    }
}
