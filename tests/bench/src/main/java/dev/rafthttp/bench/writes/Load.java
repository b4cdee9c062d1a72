package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.measure.Lines;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The requests of one measurement.
 *
 * @param count the number of concurrent clients, or for {@link Kind#FIXED_RATE} the writes per second
 * @param roundTripMillis the delay between the members
 */
public record Load(Kind kind, int count, int roundTripMillis, boolean isAtFollower) {
    /** What the clients do. */
    public enum Kind {
        WRITERS,
        /** Writes at random times, whether or not the earlier ones have completed. */
        FIXED_RATE,
        /** Linearizable reads. */
        READERS
    }

    /** Returns writers at the leader, without a delay. Every store supports that. */
    public static Load writers(int count) {
        return new Load(Kind.WRITERS, count, 0, false);
    }

    /**
     * Returns every combination, starting with the most writers at the leader.
     *
     * @param rate the fixed rate, or 0 for none
     * @param readers the number of readers, or 0 for none
     * @param addsFollower whether the requests are also sent to a follower
     */
    public static List<Load> combine(
            List<Integer> roundTrips, List<Integer> writers, int rate, int readers, boolean addsFollower) {
        List<Load> loads = new ArrayList<>();
        for (int millis : roundTrips) {
            for (boolean isAtFollower : addsFollower ? List.of(false, true) : List.of(false)) {
                writers.stream()
                        .sorted(Comparator.reverseOrder())
                        .forEach(count -> loads.add(new Load(Kind.WRITERS, count, millis, isAtFollower)));
                loads.add(new Load(Kind.FIXED_RATE, rate, millis, isAtFollower));
                loads.add(new Load(Kind.READERS, readers, millis, isAtFollower));
            }
        }
        return loads.stream().filter(load -> load.count > 0).distinct().toList();
    }

    /** Returns the {@link WriteTable} row label, such as "64 writers". */
    String title() {
        String requests = switch (kind) {
            case WRITERS -> count + (count == 1 ? " writer" : " writers");
            case READERS -> count + (count == 1 ? " reader" : " readers");
            case FIXED_RATE -> Lines.format("%,d writes/s", count);
        };
        return (roundTripMillis == 0 ? "" : roundTripMillis + " ms, ")
                + requests
                + (isAtFollower ? " at a follower" : "");
    }

    /** Serializes this load as one line for {@link #parse}. */
    String toLine() {
        return kind + " " + count + " " + roundTripMillis + " " + isAtFollower;
    }

    static Load parse(String line) {
        String[] words = line.split(" ", -1);
        return new Load(
                Kind.valueOf(words[0]),
                Integer.parseInt(words[1]),
                Integer.parseInt(words[2]),
                Boolean.parseBoolean(words[3]));
    }
}
