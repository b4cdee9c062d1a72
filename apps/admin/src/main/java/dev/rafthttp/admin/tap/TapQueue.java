package dev.rafthttp.admin.tap;

import dev.rafthttp.admin.http.PagedResponse;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.codec.DecodedSize;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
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

    /** How many messages found the queue full since the last one that it took. */
    private long missed;

    private volatile @Nullable PagedResponse reader;

    /** A message, and the number of messages that were missed before it. */
    private record Waiting(Instant time, RoutedMessage message, long missedBefore) {}

    TapQueue(TapFilter filter, TapLine line) {
        this.filter = filter;
        this.line = line;
    }

    /** Sets the response that is signalled when messages come. */
    void reader(PagedResponse response) {
        reader = response;
    }

    /** Adds a message if the reader has asked for it. */
    void add(RoutedMessage message) {
        if (!filter.shows(message)) {
            return;
        }
        int size = DecodedSize.weight(message.message());
        synchronized (this) {
            if (waiting.size() >= MAX_MESSAGES || (bytes + size > MAX_BYTES && !waiting.isEmpty())) {
                // The next page reports it, and the waiting messages have already asked for that page.
                missed++;
                return;
            }
            waiting.add(new Waiting(Instant.now(), message, missed));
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
        List<Waiting> page;
        long missedSince;
        synchronized (this) {
            page = new ArrayList<>(waiting);
            waiting.clear();
            bytes = 0;
            missedSince = missed;
            missed = 0;
        }
        StringBuilder lines = new StringBuilder();
        for (Waiting each : page) {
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
