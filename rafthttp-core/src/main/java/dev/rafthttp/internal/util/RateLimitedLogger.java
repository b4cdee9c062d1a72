package dev.rafthttp.internal.util;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs at most one warning every 5 s. Intended for warnings in callbacks and listeners, which a peer could otherwise
 * trigger with every message. Use one instance per kind of warning. Thread-safe and lock-free.
 */
public final class RateLimitedLogger {
    private final Logger log;
    private final LogLimiter limiter = new LogLimiter(System::nanoTime);

    /** @param owner the class whose name is used as the SLF4J logger name */
    public RateLimitedLogger(Class<?> owner) {
        log = LoggerFactory.getLogger(owner);
    }

    /**
     * Logs a warning unless one was logged in the last 5 s, appending the number of suppressed warnings if there were
     * any.
     *
     * @param format an SLF4J format string. A trailing {@link Throwable} argument is logged as the cause
     * @return whether the warning was logged
     */
    public boolean warn(String format, @Nullable Object... arguments) {
        return limiter.warn(log, format, arguments);
    }
}
