package dev.rafthttp.internal.util;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs at most one warning every 5 s, in the transport's format. For callbacks and listeners, which a peer can trigger
 * as often as it sends a message. Use one instance per kind of warning. Thread-safe and lock-free.
 */
public final class RateLimitedLogger {
    private final Logger log;
    private final LogLimiter limiter = new LogLimiter(System::nanoTime);

    /** @param owner the class whose SLF4J logger is written to */
    public RateLimitedLogger(Class<?> owner) {
        log = LoggerFactory.getLogger(owner);
    }

    /**
     * Logs a warning unless one was logged in the last 5 s. The line ends with the number of suppressed warnings.
     *
     * @param format with SLF4J's placeholders. A last argument that is a {@link Throwable} is logged as the cause
     * @return whether it was logged
     */
    public boolean warn(String format, @Nullable Object... arguments) {
        return limiter.warn(log, format, arguments);
    }
}
