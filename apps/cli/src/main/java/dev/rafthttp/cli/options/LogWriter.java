package dev.rafthttp.cli.options;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the lines of the log on a thread of its own, so that no other thread waits when nobody reads standard error. Lines that
 * find the queue full are dropped and counted, and a later line says how many. Any thread; guarded by its own lock, which is not
 * held during a write.
 */
final class LogWriter {
    private static final Logger LOG = LoggerFactory.getLogger(LogWriter.class);

    /** Thousands of lines, which last for minutes because their rates are limited. */
    static final int MAX_BYTES = 1 << 20;

    private final Consumer<byte[]> out;
    private final Runnable dropped;

    /** The first line stays here until it has been written. */
    private final Queue<byte[]> lines = new ArrayDeque<>();

    private long bytes;
    private long unreported;

    private LogWriter(Consumer<byte[]> out, Runnable dropped) {
        this.out = out;
        this.dropped = dropped;
    }

    /**
     * Starts a writer, whose thread is a daemon.
     *
     * @param out writes a line, and may block
     * @param dropped run for each line that is dropped
     */
    static LogWriter start(Consumer<byte[]> out, Runnable dropped) {
        LogWriter writer = new LogWriter(out, dropped);
        Thread thread = new Thread(writer::run, "log");
        thread.setDaemon(true);
        thread.start();
        return writer;
    }

    /** Queues a line, or drops it. Does not block. */
    synchronized void add(byte[] line) {
        if (!lines.isEmpty() && bytes + line.length > MAX_BYTES) {
            unreported++;
            dropped.run();
            return;
        }
        lines.add(line);
        bytes += line.length;
        notifyAll();
    }

    /** Waits until all lines are written, or the time is over. */
    synchronized void flush(Duration longest) {
        long end = System.nanoTime() + longest.toNanos();
        try {
            for (long left = longest.toNanos(); !lines.isEmpty() && left > 0; left = end - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try {
            while (true) {
                out.accept(next());
                long lost = written();
                if (lost > 0) {
                    LOG.error("dropped {} lines of the log, because standard error was not read fast enough", lost);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized byte[] next() throws InterruptedException {
        while (lines.isEmpty()) {
            wait();
        }
        return lines.element();
    }

    /** Returns how many dropped lines are to be reported now: none until the queue has space for the report. */
    private synchronized long written() {
        bytes -= lines.remove().length;
        notifyAll();
        long lost = bytes <= MAX_BYTES / 2 ? unreported : 0;
        unreported -= lost;
        return lost;
    }
}
