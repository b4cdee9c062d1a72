package dev.rafthttp.cli.options;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.DefaultJoranConfigurator;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import dev.rafthttp.MemberId;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Configures Logback. Logs go to standard error, because standard output is reserved for command output. */
public final class Logs {
    /** Control characters, line separators and bidirectional controls, for use inside a regex character class. */
    private static final String CONTROLS = "\\p{Cc}\\u2028\\u2029\\u200e\\u200f\\u202a-\\u202e\\u2066-\\u2069";

    /** The platform's line separator, as a regex. */
    private static final String LINE_SEPARATOR = System.lineSeparator().equals("\r\n") ? "\\r\\n" : "\\n";

    /**
     * The text log pattern. It strips control characters to prevent log injection, so only stack traces can span
     * multiple lines.
     */
    private static final String PATTERN = "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{20}"
            + " %replace(%msg){'[" + CONTROLS + "]+', ' '}%n"
            + "%replace(%ex){'(?!" + LINE_SEPARATOR + ")[" + CONTROLS + "&&[^\\n\\t]]', ' '}";

    private static final String ASYNC = "async";

    /** Capacity of the async log queue. Lines are dropped when it is full, so that logging never blocks. */
    private static final int QUEUE_LINES = 4096;

    /**
     * Timeout for flushing the log queue at exit. It is long enough to write a full queue unless standard error is
     * blocked.
     */
    private static final int FLUSH_MILLIS = 2000;

    private static final ThreadGroup SILENT = new ThreadGroup("silent");

    /** The values of {@code --log-format}. */
    enum Format {
        TEXT,
        JSON
    }

    /** The values of {@code --log-level}. */
    enum Threshold {
        TRACE,
        DEBUG,
        INFO,
        WARN,
        ERROR
    }

    private Logs() {}

    static void configure(Format format, Level level) {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        AsyncAppender async = new NamingAppender();
        async.setContext(context);
        async.setName(ASYNC);
        async.setQueueSize(QUEUE_LINES);
        async.setNeverBlock(true);
        async.setMaxFlushTime(FLUSH_MILLIS);
        async.addFilter(new SilentThreads());
        async.addFilter(new JettyWarnings(System::nanoTime));
        async.addAppender(stderr(context, format));
        async.start();
        install(context, async, level);
    }

    /** Has the log give each member's name beside its ID from now on. The function must not block. */
    public static void nameMembers(Function<MemberId, Optional<String>> names) {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        if (context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(ASYNC) instanceof NamingAppender appender) {
            appender.setNames(names);
        }
    }

    /** Returns a thread whose log lines are discarded, as are those of all threads that descend from it. */
    public static Thread newSilentThread(String name, Runnable task) {
        return new Thread(SILENT, task, name);
    }

    private static final class SilentThreads extends Filter<ILoggingEvent> {
        @Override
        public FilterReply decide(ILoggingEvent line) {
            return SILENT.equals(Thread.currentThread().getThreadGroup()) ? FilterReply.DENY : FilterReply.NEUTRAL;
        }
    }

    /** Flushes queued lines for up to two seconds and stops logging. Call this before the process exits. */
    public static void close() {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        Appender<ILoggingEvent> async =
                context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(ASYNC);
        if (async != null) {
            async.stop();
        }
    }

    private static Appender<ILoggingEvent> stderr(LoggerContext context, Format format) {
        ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
        console.setContext(context);
        console.setName("stderr");
        console.setTarget("System.err");
        console.setEncoder(encoder(context, format));
        console.addFilter(new SilentThreads());
        console.start();
        return console;
    }

    private static void install(LoggerContext context, Appender<ILoggingEvent> appender, Level level) {
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        root.addAppender(appender);
        root.setLevel(level);
        // Below WARN, Jetty logs every request and buffer, which would reveal the API token and the entries.
        context.getLogger("org.eclipse.jetty").setLevel(level.isGreaterOrEqual(Level.WARN) ? level : Level.WARN);
    }

    /**
     * The initial logging configuration, which logs only warnings and errors until the options are parsed. Logback
     * loads this class as a service.
     *
     * <p>A logback.xml file is not used because it would cause 460 more classes to be loaded at startup, and would
     * conflict with the configuration of applications that have this module on their class path.
     */
    public static final class Initial extends DefaultJoranConfigurator {
        @Override
        public ExecutionStatus configure(LoggerContext context) {
            boolean hasOwnFile = super.configure(context) == ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
            if (!hasOwnFile) {
                install(context, stderr(context, Format.TEXT), Level.WARN);
            }
            return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
        }
    }

    /** Creates and starts an encoder for the given format. */
    static Encoder<ILoggingEvent> encoder(LoggerContext context, Format format) {
        Encoder<ILoggingEvent> encoder = format == Format.JSON ? json() : text();
        encoder.setContext(context);
        encoder.start();
        return encoder;
    }

    private static Encoder<ILoggingEvent> json() {
        JsonEncoder encoder = new EscapingJsonEncoder();
        encoder.setWithFormattedMessage(true);
        encoder.setWithMessage(false);
        encoder.setWithArguments(false);
        encoder.setWithContext(false);
        return encoder;
    }

    private static Encoder<ILoggingEvent> text() {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setPattern(PATTERN);
        encoder.setCharset(StandardCharsets.UTF_8);
        return encoder;
    }

    /**
     * A JSON encoder that also escapes U+007F to U+009F. JSON allows these characters, but terminals may interpret
     * them.
     */
    private static final class EscapingJsonEncoder extends JsonEncoder {
        private static final Pattern C1 = Pattern.compile("[\\x7f-\\x9f]");

        @Override
        public byte[] encode(ILoggingEvent event) {
            String line = new String(super.encode(event), StandardCharsets.UTF_8);
            return C1.matcher(line)
                    .replaceAll(control ->
                            "\\\\u%04x".formatted((int) control.group().charAt(0)))
                    .getBytes(StandardCharsets.UTF_8);
        }
    }

    /**
     * Rate-limits warnings per Jetty logger. Jetty warns about every request with an invalid or duplicate {@code Host}
     * header, so an unauthenticated client could otherwise flood the log. Thread-safe.
     */
    static final class JettyWarnings extends Filter<ILoggingEvent> {
        private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

        private final LongSupplier nanoTime;
        private final Map<String, AtomicLong> nextNanos = new ConcurrentHashMap<>();

        JettyWarnings(LongSupplier nanoTime) {
            this.nanoTime = nanoTime;
        }

        @Override
        public FilterReply decide(ILoggingEvent line) {
            String logger = line.getLoggerName();
            if (!line.getLevel().equals(Level.WARN) || !logger.startsWith("org.eclipse.jetty.")) {
                return FilterReply.NEUTRAL;
            }
            AtomicLong next = nextNanos.computeIfAbsent(logger, any -> new AtomicLong(nanoTime.getAsLong()));
            long due = next.get();
            long now = nanoTime.getAsLong();
            return now - due >= 0 && next.compareAndSet(due, now + INTERVAL_NANOS)
                    ? FilterReply.NEUTRAL
                    : FilterReply.DENY;
        }
    }
}
