package dev.rafthttp.internal.log;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Logs a limited number of lines every 5 s, for events that a peer or client could trigger with every message. The next
 * line that is logged states how many were suppressed. Thread-safe.
 */
public final class RateLimitedLogger {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Bounds the memory and the log lines if a client can influence the reasons. No caller has this many. */
    private static final int MAX_REASONS = 64;

    private final Logger log;
    private final LongSupplier nanoClock;
    private final int lines;
    private final AtomicInteger used = new AtomicInteger();
    private final AtomicLong nextNanos;
    private final AtomicLong suppressed = new AtomicLong();
    private final Map<Object, RateLimitedLogger> reasons = new ConcurrentHashMap<>();

    /** Allows one line per interval, in the logger of {@code owner}. */
    public RateLimitedLogger(Class<?> owner) {
        this(owner, System::nanoTime);
    }

    /** Allows one line per interval of the given clock. */
    public RateLimitedLogger(Class<?> owner, LongSupplier nanoClock) {
        this(LoggerFactory.getLogger(owner), nanoClock, 1);
    }

    /** @param lines the maximum lines per interval, at least 1 */
    public RateLimitedLogger(Logger log, LongSupplier nanoClock, int lines) {
        this.log = log;
        this.nanoClock = nanoClock;
        this.lines = lines;
        this.nextNanos = new AtomicLong(nanoClock.getAsLong());
    }

    /** Returns the logger for one reason. It has its own limit, so that a frequent reason cannot hide the others. */
    public RateLimitedLogger forReason(Object reason) {
        return reasons.size() >= MAX_REASONS
                ? reasons.getOrDefault(reason, this)
                : reasons.computeIfAbsent(reason, any -> new RateLimitedLogger(log, nanoClock, lines));
    }

    /** Calls {@link #log} at WARN level. */
    public boolean warn(String format, @Nullable Object... arguments) {
        return log(Level.WARN, format, arguments);
    }

    /** Calls {@link #log} at ERROR level. */
    public boolean error(String format, @Nullable Object... arguments) {
        return log(Level.ERROR, format, arguments);
    }

    /**
     * Logs a line, and returns false if the limit suppressed it.
     *
     * @param format an SLF4J format string. A trailing {@link Throwable} argument is logged as the cause
     */
    public boolean log(Level level, String format, @Nullable Object... arguments) {
        if (!acquire()) {
            suppressed.incrementAndGet();
            return false;
        }
        long count = suppressed.getAndSet(0);
        String suffix = count == 0 ? "" : " (" + LogText.count(count, "similar message") + " suppressed)";
        Log.at(level, log, format + suffix, arguments);
        return true;
    }

    private boolean acquire() {
        long now = nanoClock.getAsLong();
        long next = nextNanos.get();
        if (now - next >= 0 && nextNanos.compareAndSet(next, now + INTERVAL_NANOS)) {
            used.set(1);
            return true;
        }
        return used.get() < lines && used.incrementAndGet() <= lines;
    }
}
