package dev.rafthttp.internal.peer.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntSupplier;

/**
 * Detects requests that a proxy has retried or replayed. The history is owned by the transport, so it outlives
 * individual streams and peers. Thread-safe.
 */
public final class RequestHistory {
    /**
     * The number of sequence numbers tracked per sender process. Each window occupies 8 KiB. Requests older than the
     * window are treated as duplicates.
     */
    static final int WINDOW = 1 << 16;

    /** Two processes are tracked per peer, and this many more for senders that were removed or restart often. */
    static final int SPARE_SENDERS = 16;

    private record Sender(MemberId member, String process) {}

    private final IntSupplier peers;

    /** In access order, so that the least recently active sender is evicted. */
    @GuardedBy("this") private final Map<Sender, Window> windows = new LinkedHashMap<>(16, 0.75f, true);

    /** @param peers returns the current number of peers and remotes. Called with the lock held */
    public RequestHistory(IntSupplier peers) {
        this.peers = peers;
    }

    /** Records a member's request. Returns false if the request is a repeat. */
    public synchronized boolean add(MemberId member, RequestId id) {
        Sender sender = new Sender(member, id.process());
        if (!windows.containsKey(sender) && windows.size() >= SPARE_SENDERS + 2 * peers.getAsInt()) {
            windows.remove(windows.keySet().iterator().next());
        }
        return windows.computeIfAbsent(sender, absent -> new Window()).add(id.sequence());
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
