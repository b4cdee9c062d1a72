package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.protocol.Protocol;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A sequence number that orders the dials made by one process. The peer cannot rely on arrival order, because an
 * abandoned dial may arrive after a newer one.
 *
 * @param instance the process's instance ID; empty if unknown
 * @param number a number that increases with each dial; 0 if unknown
 */
public record DialNumber(String instance, long number) {

    /** Used for peers that do not number their dials. Their streams replace each other in arrival order. */
    public static final DialNumber NONE = new DialNumber("", 0);

    private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

    /**
     * Parses the dial number of a request, or returns {@link #NONE} if it is absent.
     *
     * @param header returns the value of a request header, or null
     */
    public static DialNumber of(Function<String, @Nullable String> header) {
        String instance = header.apply(Protocol.INSTANCE);
        String number = header.apply(Protocol.DIAL);
        return instance != null && number != null && NUMBER.matcher(number).matches()
                ? new DialNumber(instance, Long.parseLong(number))
                : NONE;
    }

    /** Returns whether this dial is a duplicate of {@code other} or an earlier dial by the same process. */
    boolean isSupersededBy(DialNumber other) {
        return !equals(NONE) && instance.equals(other.instance) && number <= other.number;
    }
}
