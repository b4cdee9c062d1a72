package dev.rafthttp.cli.options;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.classic.util.DefaultJoranConfigurator;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.metrics.DroppedLogLines;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How to log: to standard error, since standard output is the command's own.
 *
 * @param json one JSON object per line, from logback's own encoder, instead of text
 * @param level the level of this project's log. Jetty logs at warn, unless this is error or trace
 */
public record Logs(boolean json, String level) {
    /** A message is one line, without control characters in anything that it quotes. A stack trace keeps its lines. */
    private static final String PATTERN = "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{20}"
            + " %replace(%msg){'[" + LogText.CONTROLS + "]+', ' '}%n"
            + "%replace(%ex){'[" + LogText.CONTROLS + "&&[^\\n\\t]]', ' '}";

    /** A reader of standard error that works takes the whole queue in far less. */
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(2);

    private static final LogWriter STDERR = LogWriter.start(Logs::write, DroppedLogLines::increment);

    static {
        // The writer is a daemon, and a program that only has this module on its class path knows nothing of flush().
        Runtime.getRuntime().addShutdownHook(new Thread(Logs::flush, "flush-log"));
    }

    private static void write(byte[] line) {
        System.err.write(line, 0, line.length);
        System.err.flush();
    }

    /** Waits for at most two seconds until all lines so far are written. Call before the process halts. */
    public static void flush() {
        STDERR.flush(FLUSH_TIMEOUT);
    }

    /**
     * Sets up the log of the process.
     *
     * @param names of members, which log lines contain from now on
     */
    public void apply(LogNames names) {
        apply(names, List.of(), List.of());
    }

    /**
     * Sets up the log of the process. Some loggers then log only errors, unless the level is debug or trace: they would
     * report every failure that the command causes on purpose.
     *
     * @param silent these loggers
     * @param others loggers below them that log as usual
     */
    public void apply(LogNames names, List<String> silent, List<String> others) {
        apply((LoggerContext) LoggerFactory.getILoggerFactory(), names, silent, others);
    }

    private void apply(LoggerContext context, LogNames names, List<String> silent, List<String> others) {
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        Appender<ILoggingEvent> stderr = new NamingAppender(names, encoder(context));
        stderr.setContext(context);
        stderr.setName("stderr");

        stderr.addFilter(new JettyWarnings(System::nanoTime));
        stderr.start();
        root.addAppender(stderr);
        Level chosen = Level.toLevel(level);
        root.setLevel(chosen);
        context.getLogger("org.eclipse.jetty").setLevel(ofJetty(chosen));
        Level ofSilent = chosen.isGreaterOrEqual(Level.INFO) ? Level.ERROR : chosen;
        silent.forEach(name -> context.getLogger(name).setLevel(ofSilent));
        others.forEach(name -> context.getLogger(name).setLevel(chosen));
    }

    /** The line with the names of members; the line itself if it has none. */
    static ILoggingEvent named(ILoggingEvent line, LogNames names) {
        String text = line.getFormattedMessage();
        String named = text == null ? null : names.named(text);
        if (named == null || named.equals(text)) {
            return line;
        }
        LoggingEvent copy = new LoggingEvent();
        copy.setLoggerContextRemoteView(line.getLoggerContextVO());
        copy.setLoggerName(line.getLoggerName());
        copy.setThreadName(line.getThreadName());
        copy.setLevel(line.getLevel());
        copy.setInstant(line.getInstant());
        copy.setSequenceNumber(line.getSequenceNumber());
        copy.setMDCPropertyMap(line.getMDCPropertyMap());
        copy.setKeyValuePairs(line.getKeyValuePairs());
        copy.setMessage(named);
        if (line.getThrowableProxy() instanceof ThrowableProxy thrown) {
            copy.setThrowableProxy(thrown);
        }
        return copy;
    }

    /**
     * Jetty's level is higher than this project's, because at info Jetty logs how its own objects start and stop, and
     * at debug what it does with every byte.
     */
    private static Level ofJetty(Level chosen) {
        if (chosen.equals(Level.TRACE)) {
            return Level.TRACE;
        }
        return chosen.isGreaterOrEqual(Level.WARN) ? chosen : Level.WARN;
    }

    /**
     * The log until the options have been read: only warnings and errors. Logback finds this class as a service. It is no
     * logback.xml, because to read one a command loads 460 more classes, and because it would compete with that of a program which
     * has this module on its class path.
     */
    public static final class Initial extends DefaultJoranConfigurator {
        @Override
        public ExecutionStatus configure(LoggerContext context) {
            boolean hasOwnFile = super.configure(context) == ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
            if (!hasOwnFile) {
                new Logs(false, "warn").apply(context, new LogNames(), List.of(), List.of());
            }
            return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
        }
    }

    /** Adds the names of members to the lines that it writes. */
    private static final class NamingAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
        private final LogNames names;
        private final Encoder<ILoggingEvent> encoder;

        NamingAppender(LogNames names, Encoder<ILoggingEvent> encoder) {
            this.names = names;
            this.encoder = encoder;
        }

        @Override
        protected void append(ILoggingEvent line) {
            STDERR.add(encoder.encode(named(line, names)));
        }
    }

    /** Makes and starts the encoder that formats the lines. */
    Encoder<ILoggingEvent> encoder(LoggerContext context) {
        Encoder<ILoggingEvent> encoder = json ? objects() : text();
        encoder.setContext(context);
        encoder.start();
        return encoder;
    }

    private static Encoder<ILoggingEvent> objects() {
        JsonEncoder encoder = new AsciiControls();
        encoder.setWithFormattedMessage(true);
        encoder.setWithMessage(false);
        encoder.setWithArguments(false);
        encoder.setWithContext(false);
        return encoder;
    }

    private static Encoder<ILoggingEvent> text() {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setPattern(PATTERN);
        return encoder;
    }

    /** Also escapes the control characters from U+007F to U+009F: JSON allows them, but a terminal may obey them. */
    private static final class AsciiControls extends JsonEncoder {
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
     * Limits the warnings of each of Jetty's loggers, as this project limits its own. Jetty warns of every request with a bad
     * or a second {@code Host}, and quotes it, so an unauthenticated client could fill the log. Any thread.
     */
    static final class JettyWarnings extends Filter<ILoggingEvent> {
        private final LongSupplier nanoTime;
        private final Map<String, LogLimiter> limiters = new ConcurrentHashMap<>();

        JettyWarnings(LongSupplier nanoTime) {
            this.nanoTime = nanoTime;
        }

        @Override
        public FilterReply decide(ILoggingEvent line) {
            String logger = line.getLoggerName();
            boolean isSuppressed = line.getLevel().equals(Level.WARN)
                    && logger.startsWith("org.eclipse.jetty.")
                    && limiters.computeIfAbsent(logger, any -> new LogLimiter(nanoTime))
                                    .acquire()
                            < 0;
            return isSuppressed ? FilterReply.DENY : FilterReply.NEUTRAL;
        }
    }
}
