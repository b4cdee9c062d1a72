package dev.rafthttp.admin.tap;

import dev.rafthttp.admin.http.PagedResponse;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.support.Messages;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The messages that wait for one reader of the tap. Bounded in number and in bytes. Messages that do not fit are only
 * counted. Any thread may add messages. The thread that writes the response takes them.
 */
final class TapQueue implements PagedResponse.Pages {
    /** As many messages as pass in a hundredth of a second at full speed. This is enough to see the order of events. */
    static final int MAX_MESSAGES = 4096;

    static final long MAX_BYTES = 4L << 20;

    private final TapFilter filter;
    private final TapLine line;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private long bytes;

    /** How many messages found the queue full. All threads that bring messages count here, each in a place of its own. */
    private final LongAdder missed = new LongAdder();

    /** How many of them the reader has been told of. */
    private long told;

    /** Whether the queue was full for the last message. Then a message is only counted, without the lock. */
    private volatile boolean full;

    private volatile @Nullable PagedResponse reader;

    /** A message, and the number of messages that were missed before it. */
    private record Waiting(Passed passed, long missedBefore) {}

    TapQueue(TapFilter filter, TapLine line) {
        this.filter = filter;
        this.line = line;
    }

    /** Sets the response that is signalled when messages come. */
    void reader(PagedResponse response) {
        reader = response;
    }

    /** Whether the reader is shown a message. If it has no capacity for one that it asked for, that is counted. */
    boolean wants(Routed message) {
        if (!filter.shows(message)) {
            return false;
        }
        if (full) {
            missed.increment();
            if (!full) {
                // A page was made meanwhile, and may not count this message. The next one tells of it.
                signal();
            }
            return false;
        }
        return true;
    }

    void add(Passed passed) {
        synchronized (this) {
            int size = Messages.weight(passed.message());
            if (waiting.size() >= MAX_MESSAGES || (bytes + size > MAX_BYTES && !waiting.isEmpty())) {
                full = true;
                missed.increment();
                return;
            }
            waiting.add(new Waiting(passed, newlyMissed()));
            bytes += size;
        }
        signal();
    }

    private void signal() {
        PagedResponse response = reader;
        if (response != null) {
            response.signal();
        }
    }

    /** How many messages were missed since the last call. Guarded by this object's lock. */
    private long newlyMissed() {
        long all = missed.sum();
        long news = all - told;
        told = all;
        return news;
    }

    @Override
    public byte[] next() {
        List<Waiting> page;
        long missedSince;
        synchronized (this) {
            page = new ArrayList<>(waiting);
            waiting.clear();
            bytes = 0;
            // First, so that who misses a message later sees it, and signals.
            full = false;
            missedSince = newlyMissed();
        }
        StringBuilder lines = new StringBuilder();
        for (Waiting each : page) {
            appendMissed(lines, each.missedBefore());
            lines.append(each.passed().line(line)).append('\n');
        }
        appendMissed(lines, missedSince);
        return lines.toString().getBytes(StandardCharsets.UTF_8);
    }

    private void appendMissed(StringBuilder lines, long messages) {
        if (messages > 0) {
            lines.append(line.missed(messages)).append('\n');
        }
    }

    void end() {
        PagedResponse response = reader;
        if (response != null) {
            response.end();
        }
    }

    @Override
    public synchronized String toString() {
        return "queue of a tap, " + waiting.size() + " messages of " + bytes + " bytes waiting, " + missed + " missed";
    }
}
