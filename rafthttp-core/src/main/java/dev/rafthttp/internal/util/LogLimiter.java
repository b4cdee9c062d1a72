package dev.rafthttp.internal.util;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;

/** Limits the number of lines logged per interval, and counts the suppressed lines. Thread-safe. */
public final class LogLimiter {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LongSupplier nanoClock;
    private final int lines;
    private final AtomicInteger used = new AtomicInteger();
    private final AtomicLong nextNanos;
    private final AtomicLong suppressed = new AtomicLong();

    /** Creates a limiter that allows one line per interval. */
    public LogLimiter(LongSupplier nanoClock) {
        this(nanoClock, 1);
    }

    /**
     * @param nanoClock a clock such as {@link System#nanoTime}
     * @param lines the maximum lines per interval, at least 1
     */
    public LogLimiter(LongSupplier nanoClock, int lines) {
        this.nanoClock = nanoClock;
        this.lines = lines;
        this.nextNanos = new AtomicLong(nanoClock.getAsLong());
    }

    /** Calls {@link #log} at WARN level. */
    public boolean warn(Logger logger, String format, @Nullable Object... arguments) {
        return log(logger, Level.WARN, format, arguments);
    }

    /**
     * Logs a line if the limit allows it, appending the number of suppressed lines if there were any.
     *
     * @param format an SLF4J format string. A trailing {@link Throwable} argument is logged as the cause
     * @return whether the line was logged
     */
    public boolean log(Logger logger, Level level, String format, @Nullable Object... arguments) {
        long count = acquire();
        if (count >= 0) {
            FormattingTuple line = MessageFormatter.arrayFormat(format, arguments);
            logger.atLevel(level).setCause(line.getThrowable()).log("{}{}", line.getMessage(), suffix(count));
        }
        return count >= 0;
    }
    /** Returns a suffix that states the number of suppressed lines, or an empty string if there were none. */
    public static String suffix(long suppressed) {
        return suppressed == 0 ? "" : " (" + suppressed + " similar messages suppressed)";
    }

    /** Returns -1 if the line must not be logged. Otherwise returns how many lines were suppressed before it. */
    public long acquire() {
        long now = nanoClock.getAsLong();
        long next = nextNanos.get();
        if (now - next >= 0 && nextNanos.compareAndSet(next, now + INTERVAL_NANOS)) {
            used.set(1);
            return suppressed.getAndSet(0);
        }
        if (used.get() < lines && used.incrementAndGet() <= lines) {
            return suppressed.getAndSet(0);
        }
        suppressed.incrementAndGet();
        return -1;
    }
}
