package dev.rafthttp.bench.measure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The heap and the threads of another JVM of this user. Needs Linux and a JDK. */
public final class Vitals implements AutoCloseable {
    private static final long LOOK_EVERY_MILLIS = 20;
    private static final Pattern THREADS = Pattern.compile("(?m)^Threads:\\s+(\\d+)$");
    private static final Pattern LIVE_BYTES = Pattern.compile("(?m)^Total\\s+\\d+\\s+(\\d+)$");

    private final long pid;
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
    private final AtomicInteger mostThreads = new AtomicInteger();
    private final ScheduledFuture<?> look;

    public Vitals(ProcessHandle process) {
        pid = process.pid();
        look = clock.scheduleAtFixedRate(this::look, 0, LOOK_EVERY_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void look() {
        try {
            String status = Files.readString(Path.of("/proc", Long.toString(pid), "status"));
            mostThreads.accumulateAndGet((int) number(THREADS, status), Math::max);
        } catch (IOException e) {
            throw new UncheckedIOException("process " + pid + " has ended", e);
        }
    }

    private static long number(Pattern pattern, String text) {
        Matcher matcher = pattern.matcher(text);
        if (!matcher.find()) {
            throw new IllegalStateException("expected " + pattern + " in: " + text);
        }
        return Long.parseLong(matcher.group(1));
    }

    /** Bytes on the heap that are left after a full collection, which this method causes. */
    public long liveBytes() {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        try {
            Process histogram = new ProcessBuilder(jcmd, Long.toString(pid), "GC.class_histogram")
                    .redirectErrorStream(true)
                    .start();
            return number(LIVE_BYTES, new String(histogram.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException("the heap of process " + pid + " cannot be measured", e);
        }
    }

    /** The most threads since the last call. */
    public int takeMostThreads() {
        if (look.isDone()) {
            throw new IllegalStateException("process " + pid + " has ended");
        }
        return mostThreads.getAndSet(0);
    }

    @Override
    public void close() {
        clock.shutdownNow();
    }
}
