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

/** Records writes, and decides which final values they permit. Thread-safe. */
final class History {
    /** An abandoned write may take effect for this long after its client gave up. */
    static final Duration GRACE = Duration.ofSeconds(5);

    static final int SMALL_BYTES = 16;
    static final int LARGE_BYTES = 512 << 10;

    /** Random letters, so that compression cannot make a large value small. */
    private static final String PADDING = new Random(1)
            .ints(LARGE_BYTES, 'a', 'z' + 1)
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();

    private final LongSupplier nanoTime;
    private final AtomicLong nextId = new AtomicLong();

    /** Guarded by this. */
    private final Map<String, List<Write>> writes = new TreeMap<>();

    private record Write(long id, int bytes, long issued, long ended, boolean acknowledged) {
        /** Whether this write must not take effect after the other one. */
        boolean precedes(Write other) {
            return other.issued - ended >= (acknowledged ? 0 : GRACE.toNanos());
        }
    }

    /**
     * A value that the writes do not permit.
     *
     * @param isLateWrite whether an abandoned write took effect too late, as opposed to the loss of an acknowledged one
     */
    record Violation(boolean isLateWrite, String description) {}

    /** The write operation of a store. */
    @FunctionalInterface
    interface Put {
        void put(String key, String value) throws IOException, InterruptedException;
    }

    History(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Writes a value that no other write has.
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

    /** Describes why a key must not have a value after all writes have ended; empty if it may. */
    synchronized Optional<Violation> violation(String key, Optional<String> stored) {
        List<Write> all = writes.getOrDefault(key, List.of());
        Optional<Write> newest = all.stream().filter(Write::acknowledged).max(Comparator.comparingLong(Write::issued));
        if (stored.isEmpty()) {
            return newest.map(lost -> new Violation(false, "acknowledged write to " + key + " was lost"));
        }
        Optional<Write> source = all.stream()
                .filter(write -> stored.get().equals(value(write.id, write.bytes)))
                .findAny();
        if (source.isEmpty()) {
            return Optional.of(new Violation(false, key + " has a value that no client wrote"));
        }
        Write winner = source.get();
        return newest.filter(winner::precedes)
                .map(loser -> new Violation(
                        !winner.acknowledged,
                        "%s write to %s overwrote one issued %.1f s after it"
                                .formatted(
                                        winner.acknowledged ? "acknowledged" : "abandoned",
                                        key,
                                        Table.seconds(Duration.ofNanos(loser.issued - winner.issued)))));
    }
}
