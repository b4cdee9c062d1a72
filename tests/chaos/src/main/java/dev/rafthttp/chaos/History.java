package dev.rafthttp.chaos;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Records all writes and checks that the final value of each key is consistent with them. Thread-safe. */
final class History {
    /** How long a write may still take effect after the client has abandoned it. */
    static final Duration GRACE = Duration.ofSeconds(5);

    static final int SMALL_BYTES = 16;
    static final int LARGE_BYTES = 512 << 10;

    /** Random letters, so that large values do not compress well. */
    private static final String PADDING = new Random(1)
            .ints(LARGE_BYTES, 'a', 'z' + 1)
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();

    private final LongSupplier nanoTime;
    private final AtomicLong nextId = new AtomicLong();

    /** Guarded by this. */
    private final Map<String, List<Write>> writes = new TreeMap<>();

    private record Write(long id, int bytes, long issued, long ended, boolean acknowledged) {
        /** Returns whether this write must be ordered before {@code other}. */
        boolean precedes(Write other) {
            return other.issued - ended >= (acknowledged ? 0 : GRACE.toNanos());
        }
    }

    /**
     * A stored value that is inconsistent with the history.
     *
     * @param isLateWrite true if an abandoned write took effect too late, false if an acknowledged write was lost
     */
    record Violation(boolean isLateWrite, String description) {}

    @FunctionalInterface
    interface Put {
        void put(String key, String value) throws IOException, InterruptedException;
    }

    History(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Writes a unique value and records the outcome.
     *
     * @throws IOException if the write was abandoned; it may still take effect
     */
    void write(Put store, String key, int bytes) throws IOException, InterruptedException {
        long id = nextId.getAndIncrement();
        long issued = nanoTime.getAsLong();
        boolean acknowledged = false;
        try {
            store.put(key, value(id, bytes));
            acknowledged = true;
        } finally {
            add(key, new Write(id, bytes, issued, nanoTime.getAsLong(), acknowledged));
        }
    }

    private synchronized void add(String key, Write write) {
        writes.computeIfAbsent(key, any -> new ArrayList<>()).add(write);
    }

    private static String value(long id, int bytes) {
        String prefix = id + "-";
        return prefix + PADDING.substring(prefix.length(), bytes);
    }

    synchronized List<String> keys() {
        return List.copyOf(writes.keySet());
    }

    /** Checks the final value of a key and returns the violation, if any. All writes must have finished. */
    synchronized Optional<Violation> violation(String key, Optional<String> stored) {
        List<Write> all = writes.getOrDefault(key, List.of());
        Optional<Write> newest = all.stream().filter(Write::acknowledged).max(Comparator.comparingLong(Write::issued));
        if (stored.isEmpty()) {
            return newest.map(lost -> new Violation(false, "acknowledged write to key " + key + " was lost"));
        }
        Optional<Write> source = all.stream()
                .filter(write -> stored.get().equals(value(write.id, write.bytes)))
                .findAny();
        if (source.isEmpty()) {
            return Optional.of(
                    new Violation(false, "stored value for key " + key + " does not match any client write"));
        }
        Write winner = source.get();
        return newest.filter(winner::precedes)
                .map(loser -> new Violation(
                        !winner.acknowledged,
                        "%s write to key %s overwrote a write issued %.1f s later"
                                .formatted(
                                        winner.acknowledged ? "acknowledged" : "abandoned",
                                        key,
                                        Table.seconds(Duration.ofNanos(loser.issued - winner.issued)))));
    }
}
