package dev.rafthttp.testkit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Captures events at INFO and above from a logger and its descendants until closed. */
public final class LogLines implements AutoCloseable {
    private final List<ILoggingEvent> events = new CopyOnWriteArrayList<>();
    private final Logger logger;
    private final @Nullable Level levelBefore;
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            // Capture the name of the logging thread.
            event.prepareForDeferredProcessing();
            events.add(event);
        }
    };

    private LogLines(String source) {
        logger = (Logger) LoggerFactory.getLogger(source);
        levelBefore = logger.getLevel();
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        appender.start();
        logger.addAppender(appender);
    }

    /** Captures the logger of the given class. */
    public static LogLines of(Class<?> source) {
        return new LogLines(source.getName());
    }

    /** Captures a logger by name, such as that of a package or an inaccessible class. */
    public static LogLines named(String source) {
        return new LogLines(source);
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
