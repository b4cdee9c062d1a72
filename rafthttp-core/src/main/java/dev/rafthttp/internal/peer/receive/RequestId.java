package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a request, and orders the requests of one process.
 *
 * @param process the sender's {@link Incarnation#process}
 * @param sequence a nonnegative number that increases with each request of that process
 */
public record RequestId(String process, long sequence) {
    private static final Pattern SEQUENCE = Pattern.compile("\\d{1,18}");

    /**
     * Returns the ID of a request, or null if the request is not numbered.
     *
     * @param header returns the value of a request header, or null
     */
    public static @Nullable RequestId of(Function<String, @Nullable String> header) {
        Incarnation sender = Incarnation.of(header);
        String sequence = header.apply(Protocol.SEQUENCE);
        return sender != null && sequence != null && SEQUENCE.matcher(sequence).matches()
                ? new RequestId(sender.process(), Long.parseLong(sequence))
                : null;
    }

    /** Returns whether {@code other} is a later request of the same process. */
    boolean precedes(@Nullable RequestId other) {
        return other != null && process.equals(other.process) && sequence < other.sequence;
    }
}
