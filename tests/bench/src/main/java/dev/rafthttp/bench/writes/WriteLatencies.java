package dev.rafthttp.bench.writes;

import dev.rafthttp.testkit.WriteLoad;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Times each write of a {@link WriteLoad} that has no pauses. */
final class WriteLatencies {
    private static final int DIGITS = 3;

    private WriteLatencies() {}

    /**
     * Writes for a time, and at least once with each client.
     *
     * @return the nanoseconds that each write took
     * @throws IllegalStateException if a write is refused
     */
    static Histogram measure(List<? extends Writer> writers, long nanos) throws InterruptedException {
        List<Histogram> histograms = new ArrayList<>();
        List<WriteLoad.Client> clients = new ArrayList<>();
        for (Writer writer : writers) {
            Histogram latencies = new Histogram(DIGITS);
            histograms.add(latencies);
            clients.add(number -> time(writer, latencies));
        }
        WriteLoad load = WriteLoad.start(clients, Duration.ZERO);
        try (load) {
            TimeUnit.NANOSECONDS.sleep(nanos);
        }
        Histogram all = new Histogram(DIGITS);
        histograms.forEach(all::add);
        return all;
    }

    private static void time(Writer writer, Histogram latencies) {
        long start = System.nanoTime();
        try {
            writer.write();
        } catch (IOException e) {
            throw new UncheckedIOException("a write was refused", e);
        }
        latencies.recordValue(System.nanoTime() - start);
    }
}
