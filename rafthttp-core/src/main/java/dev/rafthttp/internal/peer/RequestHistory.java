package dev.rafthttp.internal.peer;

import dev.rafthttp.MemberId;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;

/**
 * Detects requests that a proxy has retried or replayed, and caches the responses to recent requests. The history is
 * owned by the transport, so it outlives individual streams and peers. Thread-safe.
 *
 * @param <R> the response type
 */
public final class RequestHistory<R> {
    /**
     * The number of sequence numbers tracked per sender process. Each window occupies 8 KiB. Requests older than the
     * window are treated as duplicates.
     */
    static final int WINDOW = 1 << 16;

    /**
     * Maximum number of sender processes to track, which is far more than any cluster has. When the limit is exceeded,
     * the least recently active sender is evicted.
     */
    static final int MAX_SENDERS = 512;

    /**
     * Maximum number of cached responses. This is enough for a proxy that retries promptly. Later duplicates are still
     * detected, but the original response is no longer available.
     */
    static final int MAX_RESPONSES = 4096;

    /**
     * Identifies a request.
     *
     * @param instance the sender's process
     * @param sequence a nonnegative number that increases with each request of that process
     */
    public record RequestId(MemberId member, String instance, long sequence) {}

    private record Sender(MemberId member, String instance) {}

    private final CompletionStage<R> unknown;
    private final IntSupplier maxSenders;
    private final int maxResponses;
    private final Map<Sender, Window> windows = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<RequestId, CompletionStage<R>> responses = new LinkedHashMap<>();

    /** @param unknown the response to return for a duplicate request whose original response has been evicted */
    public RequestHistory(R unknown) {
        this(unknown, () -> MAX_SENDERS, MAX_RESPONSES);
    }

    private RequestHistory(R unknown, IntSupplier maxSenders, int maxResponses) {
        this.unknown = CompletableFuture.completedStage(unknown);
        this.maxSenders = maxSenders;
        this.maxResponses = maxResponses;
    }

    /**
     * Creates a small history for a relay, which has a separate history for each member.
     *
     * @param peers returns the member's current number of peers. Called with the lock held
     */
    public static <R> RequestHistory<R> forRelay(R unknown, IntSupplier peers) {
        return new RequestHistory<>(unknown, () -> 16 + 2 * peers.getAsInt(), MAX_RESPONSES / 16);
    }

    /**
     * Records a request and its future response, unless the request is a repeat.
     *
     * @return the response to the original request; empty if this is the original
     */
    public synchronized Optional<CompletionStage<R>> putIfAbsent(RequestId id, CompletionStage<R> response) {
        Sender sender = new Sender(id.member(), id.instance());
        Window window = windows.get(sender);
        if (window == null) {
            window = new Window();
            windows.put(sender, window);
            evictEldest(windows, maxSenders.getAsInt());
        }
        if (!window.add(id.sequence())) {
            return Optional.of(responses.getOrDefault(id, unknown));
        }
        responses.put(id, response);
        evictEldest(responses, maxResponses);
        return Optional.empty();
    }

    private static void evictEldest(Map<?, ?> map, int maxSize) {
        if (map.size() > maxSize) {
            map.remove(map.keySet().iterator().next());
        }
    }

    /** A sliding bitmap of sequence numbers, like the anti-replay window of RFC 6479. */
    private static final class Window {
        private final BitSet seen = new BitSet(WINDOW);
        private long highest = -1;

        /** Returns false if the number has been seen, or is below the window. */
        boolean add(long sequence) {
            if (sequence > highest) {
                slideTo(sequence);
            } else if (highest - sequence >= WINDOW || seen.get(slot(sequence))) {
                return false;
            }
            seen.set(slot(sequence));
            return true;
        }

        private void slideTo(long sequence) {
            int from = slot(highest + 1);
            int to = from + (int) Math.min(sequence - highest, WINDOW);
            seen.clear(from, to);
            seen.clear(0, Math.max(0, to - WINDOW));
            highest = sequence;
        }

        private static int slot(long sequence) {
            return (int) (sequence % WINDOW);
        }
    }
}
