package dev.rafthttp.admin.tap;

import dev.rafthttp.admin.http.PagedResponse;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.codec.MessageSize;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The message queue for one tap reader, bounded by count and by size. Messages that do not fit are counted and dropped.
 * Any thread may add messages; the thread that writes the response drains them.
 */
final class TapQueue implements PagedResponse.Pages {
    /** About 10 ms of traffic at full speed, which is enough to show the order of events. */
    static final int MAX_MESSAGES = 4096;

    static final long MAX_BYTES = 4L << 20;

    private final TapFilter filter;
    private final TapLine line;
    private final ArrayDeque<QueuedMessage> queue = new ArrayDeque<>();
    private long bytes;

    /** Messages dropped since the last enqueued message. */
    private long missed;

    private volatile @Nullable PagedResponse reader;

    /** A queued message and the number of messages dropped immediately before it. */
    private record QueuedMessage(Instant time, RoutedMessage message, long missedBefore) {}

    TapQueue(TapFilter filter, TapLine line) {
        this.filter = filter;
        this.line = line;
    }

    /** Sets the response to signal when messages are added. */
    void reader(PagedResponse response) {
        reader = response;
    }

    /** Enqueues a message if it matches the filter. */
    void add(RoutedMessage message) {
        if (!filter.matches(message)) {
            return;
        }
        int size = MessageSize.of(message.message());
        synchronized (this) {
            if (queue.size() >= MAX_MESSAGES || (bytes + size > MAX_BYTES && !queue.isEmpty())) {
                // No signal needed: the queued messages have already triggered the page that reports this drop.
                missed++;
                return;
            }
            queue.add(new QueuedMessage(Instant.now(), message, missed));
            missed = 0;
            bytes += size;
        }
        PagedResponse response = reader;
        if (response != null) {
            response.signal();
        }
    }

    @Override
    public byte[] next() {
        List<QueuedMessage> page;
        long missedSince;
        synchronized (this) {
            page = new ArrayList<>(queue);
            queue.clear();
            bytes = 0;
            missedSince = missed;
            missed = 0;
        }
        StringBuilder lines = new StringBuilder();
        for (QueuedMessage each : page) {
            appendMissed(lines, each.missedBefore());
            lines.append(line.of(each.time(), each.message())).append('\n');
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
}
