package dev.rafthttp.testkit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Captures what a logger and those below it log, from INFO up, until it is closed. */
public final class LogLines implements AutoCloseable {
    private final List<ILoggingEvent> events = new CopyOnWriteArrayList<>();
    private final Logger logger;
    private final @Nullable Level levelBefore;
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            // Keeps the name of the thread that logs.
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

    /** Listens to the logger that is named after a class. */
    public static LogLines of(Class<?> source) {
        return new LogLines(source.getName());
    }

    /** Listens to the loggers of a package, or to that of a class that a test cannot see. */
    public static LogLines named(String source) {
        return new LogLines(source);
    }

    /** All lines so far. */
    public List<ILoggingEvent> all() {
        return events;
    }

    /** The texts of all lines so far. */
    public List<String> texts() {
        return events.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    /** The texts of the warnings so far. */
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
