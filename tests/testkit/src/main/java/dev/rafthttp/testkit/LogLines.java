package dev.rafthttp.testkit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Captures the log events of a logger and its descendants at level INFO or higher. Capturing stops when this object is
 * closed.
 */
public final class LogLines implements AutoCloseable {
    private final List<ILoggingEvent> events = new CopyOnWriteArrayList<>();
    private final Logger logger;
    private final @Nullable Level levelBefore;
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            // Logback resolves the thread name lazily, so resolve it now, while still on the logging thread.
            event.prepareForDeferredProcessing();
            events.add(event);
        }
    };

    private LogLines(String source, Level level) {
        logger = (Logger) LoggerFactory.getLogger(source);
        levelBefore = logger.getLevel();
        logger.setLevel(level);
        logger.setAdditive(false);
        appender.start();
        logger.addAppender(appender);
    }

    /** Captures the logger of the given class. */
    public static LogLines of(Class<?> source) {
        return new LogLines(source.getName(), Level.INFO);
    }

    /** Captures the logger with the given name. Use this for a package or for a class that the test cannot access. */
    public static LogLines named(String source) {
        return new LogLines(source, Level.INFO);
    }

    /** Like {@link #of}, but also captures the DEBUG level. */
    public static LogLines debugOf(Class<?> source) {
        return new LogLines(source.getName(), Level.DEBUG);
    }

    /** Returns all captured events. */
    public List<ILoggingEvent> all() {
        return events;
    }

    /** Returns the formatted messages of all captured events. */
    public List<String> texts() {
        return events.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    /** Returns the formatted messages of the captured warnings. */
    public List<String> warnings() {
        return events.stream()
                .filter(event -> event.getLevel() == Level.WARN)
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    @Override
    public void close() {
        logger.detachAppender(appender);
        appender.stop();
        logger.setAdditive(true);
        logger.setLevel(levelBefore);
    }
}
