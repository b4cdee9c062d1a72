package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.protocol.Protocol;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells the later of two dials of one process. A dial that was given up may still arrive, after the one that followed it.
 *
 * @param instance the process; empty if it names none
 * @param number higher for each of its dials; 0 if it gives none
 */
public record DialNumber(String instance, long number) {

    /** Of a peer that does not number its dials. Its streams replace each other in the order of their arrival. */
    public static final DialNumber NONE = new DialNumber("", 0);

    private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

    /**
     * Reads the number of a request's dial; {@link #NONE} if it has none.
     *
     * @param header gives a header of the request by its name; null if there is none
     */
    public static DialNumber of(Function<String, @Nullable String> header) {
        String instance = header.apply(Protocol.INSTANCE);
        String number = header.apply(Protocol.DIAL);
        return instance != null && number != null && NUMBER.matcher(number).matches()
                ? new DialNumber(instance, Long.parseLong(number))
                : NONE;
    }

    /** Returns whether this dial repeats the other one, or precedes it. */
    boolean isSupersededBy(DialNumber other) {
        return !equals(NONE) && instance.equals(other.instance) && number <= other.number;
    }
}
