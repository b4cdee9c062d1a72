package dev.rafthttp.bench.writes;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.HdrHistogram.Histogram;

/** Clients that write at the same time. Each writes again as soon as its last write has been acknowledged. */
final class WriteLoad {
    private static final int DIGITS = 3;

    private WriteLoad() {}

    /**
     * Writes for a time, and at least once with each client.
     *
     * @return the nanoseconds that each write took
     * @throws IllegalStateException if a write is refused
     */
    static Histogram run(List<? extends Writer> writers, long nanos) throws InterruptedException {
        long end = System.nanoTime() + nanos;
        ExecutorService threads = Executors.newFixedThreadPool(writers.size());
        try {
            List<Future<Histogram>> results = new ArrayList<>();
            for (Writer writer : writers) {
                results.add(threads.submit(() -> writeUntil(writer, end)));
            }
            Histogram all = new Histogram(DIGITS);
            for (Future<Histogram> result : results) {
                all.add(result.get());
            }
            return all;
        } catch (ExecutionException e) {
            throw new IllegalStateException("a write failed", e.getCause());
        } finally {
            threads.shutdownNow();
        }
    }

    private static Histogram writeUntil(Writer writer, long end) throws Exception {
        Histogram latencies = new Histogram(DIGITS);
        long begun = System.nanoTime();
        do {
            writer.write();
            long now = System.nanoTime();
            latencies.recordValue(now - begun);
            begun = now;
        } while (begun - end < 0);
        return latencies;
    }
}
