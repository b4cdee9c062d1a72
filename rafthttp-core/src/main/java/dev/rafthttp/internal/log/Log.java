package dev.rafthttp.internal.log;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Logs at a level that is chosen at run time. {@code Logger.atLevel} needs SLF4J 2, but Maven selects 1.7 in
 * applications that also use older libraries. {@code .ci/run full oldest-deps} tests that version.
 */
public final class Log {
    private Log() {}

    /** Logs with an SLF4J format string. A trailing {@link Throwable} argument is logged as the cause. */
    public static void at(Level level, Logger log, String format, @Nullable Object... arguments) {
        switch (level) {
            case ERROR -> log.error(format, arguments);
            case WARN -> log.warn(format, arguments);
            case INFO -> log.info(format, arguments);
            case DEBUG -> log.debug(format, arguments);
            case TRACE -> log.trace(format, arguments);
        }
    }
}
