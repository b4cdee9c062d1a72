package dev.rafthttp.cli.options;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import dev.rafthttp.MemberId;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Adds each member's name to its ID, as in {@code peer alpha (8e9e05c52164694d)}. The library knows only IDs, and many
 * lines quote them from an exception or a peer's response, so this is done to the finished message. Thread-safe.
 */
final class NamingAppender extends AsyncAppender {
    /** A short ID could be any number or word, so it counts only after a word that announces one. */
    private static final Pattern ID = Pattern.compile(
            "(?:(?<=\\b(?:member|peer|remote) )[1-9a-f][0-9a-f]{0,15}|(?<=[ \\[])[1-9a-f][0-9a-f]{7,15})"
                    // Not the beginning of an address, and not a name that is already followed by its ID.
                    + "(?![\\w-]|[.:/]\\w| \\([0-9a-f]+\\))");

    private volatile Function<MemberId, Optional<String>> names = any -> Optional.empty();

    void setNames(Function<MemberId, Optional<String>> names) {
        this.names = names;
    }

    @Override
    protected void append(ILoggingEvent line) {
        String message = String.valueOf(line.getFormattedMessage());
        String named = withNames(message);
        super.append(named.equals(message) ? line : withMessage(line, named));
    }

    String withNames(String message) {
        return ID.matcher(message)
                .replaceAll(id -> Matcher.quoteReplacement(names.apply(MemberId.parse(id.group()))
                        .filter(name -> !name.equals(id.group()))
                        .map(name -> name + " (" + id.group() + ")")
                        .orElse(id.group())));
    }

    private static ILoggingEvent withMessage(ILoggingEvent line, String message) {
        LoggingEvent copy = new LoggingEvent();
        copy.setInstant(line.getInstant());
        copy.setLevel(line.getLevel());
        copy.setThreadName(line.getThreadName());
        copy.setLoggerName(line.getLoggerName());
        copy.setLoggerContextRemoteView(line.getLoggerContextVO());
        copy.setMDCPropertyMap(line.getMDCPropertyMap());
        copy.setMessage(message);
        if (line.getThrowableProxy() instanceof ThrowableProxy cause) {
            copy.setThrowableProxy(cause);
        }
        return copy;
    }
}
