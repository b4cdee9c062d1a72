package dev.rafthttp.bench.measure;

import dev.rafthttp.bench.measure.Usage.Reading;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Measures the CPU time and context switches of the current process and a set of other processes. Measurement starts on
 * construction and ends when {@link #stop} is called.
 */
public final class Meter {
    /** The interval between samples. It is long because sampling 150 threads takes a few milliseconds. */
    private static final long SAMPLE_INTERVAL_SECONDS = 5;

    private final Usage own = new Usage(ProcessHandle.current());
    private final List<Usage> others;
    private final Reading ownStart;
    private final Reading othersStart;
    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "meter");
        thread.setDaemon(true);
        return thread;
    });
    private Reading ownEnd = Reading.NONE;
    private Reading othersEnd = Reading.NONE;

    public Meter(List<ProcessHandle> others) {
        this.others = others.stream().map(Usage::new).toList();
        this.othersStart = readOthers();
        this.ownStart = own.read();
        sampler.scheduleWithFixedDelay(this::read, SAMPLE_INTERVAL_SECONDS, SAMPLE_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    private synchronized void read() {
        ownEnd = own.read();
        othersEnd = readOthers();
    }

    private Reading readOthers() {
        return others.stream().map(Usage::read).reduce(Reading.NONE, Reading::plus);
    }

    /** Takes a final sample and stops measuring. */
    public void stop() {
        read();
        sampler.shutdown();
    }

    public synchronized Reading others() {
        return othersEnd.minus(othersStart);
    }

    /** Returns the combined usage of all processes. */
    public synchronized Reading all() {
        return ownEnd.minus(ownStart).plus(others());
    }
}
