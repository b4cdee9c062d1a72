package dev.rafthttp.admin.tap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.admin.http.PagedResponse;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The message queue for one tap reader. Messages are charged to the memory budget until they are encoded, and those
 * that do not fit are counted and dropped. Any thread may add messages; the thread that writes the response drains
 * them.
 */
final class TapQueue implements PagedResponse.Pages, MemoryBudget.Reclaimable {
    /**
     * Maximum number of queued messages. A full queue holds about 10 ms of traffic at peak throughput, which is enough
     * to show the order of events.
     */
    private static final int MAX_MESSAGES = 4096;

    /**
     * Maximum queue size in bytes, so that a reader cannot fall far behind the live traffic. An empty queue accepts a
     * message of any size.
     */
    private static final long MAX_BYTES = 4L << 20;

    /**
     * The size at which a page is full; its last piece may exceed it. Pages are not charged to the memory budget, so
     * they must be small. They also stay below 128 KiB, because Wine can corrupt a larger write to a full socket. A
     * longer line is split across pages.
     */
    static final int PAGE_BYTES = 64 << 10;

    private final TapFilter filter;
    private final TapLine format;
    private final MemoryBudget budget;

    // The lock is not held while a line is being encoded.
    @GuardedBy("this") private final ArrayDeque<QueuedMessage> queue = new ArrayDeque<>();

    @GuardedBy("this") private long queuedBytes;

    @GuardedBy("this") private TapLine.@Nullable Pieces line;

    @GuardedBy("this") private long lineBytes;

    @GuardedBy("this") private boolean isEnded;

    /** Messages dropped since the last enqueued message. */
    @GuardedBy("this") private long missed;

    private volatile @Nullable PagedResponse reader;

    /** A queued message and the number of messages dropped immediately before it. */
    private record QueuedMessage(Instant time, RoutedMessage message, long bytes, long missedBefore) {}

    /** Creates a queue that stays registered with the memory budget until it is closed. */
    TapQueue(TapFilter filter, TapLine format, MemoryBudget budget) {
        this.filter = filter;
        this.format = format;
        this.budget = budget;
        budget.register(this);
    }

    /** Sets the response that is notified when messages are added. */
    void reader(PagedResponse response) {
        reader = response;
    }

    /**
     * Enqueues a message if it matches the filter. Uses only unused capacity in the memory budget, so the tap never
     * causes Raft messages to be dropped.
     */
    void add(RoutedMessage message) {
        if (!filter.matches(message)) {
            return;
        }
        long bytes = MessageSize.heapBytes(message.message()) + format.copiedBytes(message);
        synchronized (this) {
            if (isEnded) {
                return;
            }
            boolean isFull = queue.size() >= MAX_MESSAGES || (queuedBytes + bytes > MAX_BYTES && !queue.isEmpty());
            if (isFull || budget.usedBytes() + bytes > budget.maxBytes()) {
                missed++;
            } else {
                queue.add(new QueuedMessage(Instant.now(), message, bytes, missed));
                missed = 0;
                queuedBytes += bytes;
                budget.charge(bytes);
            }
        }
        signal();
    }

    private void signal() {
        PagedResponse response = reader;
        if (response != null) {
            response.signal();
        }
    }

    @Override
    public byte[] next() {
        ByteArrayOutputStream page = new ByteArrayOutputStream();
        for (TapLine.Pieces current = currentLine(page); current != null; current = currentLine(page)) {
            ByteBuffer piece = current.next();
            if (piece == null) {
                releaseLine();
            } else {
                page.write(piece.array(), piece.arrayOffset() + piece.position(), piece.remaining());
            }
            if (page.size() >= PAGE_BYTES) {
                signal();
                break;
            }
        }
        return page.toByteArray();
    }

    /** A reader of JSON parses every line, so it gets a space, which becomes leading white space of the next line. */
    @Override
    public String keepAlive() {
        return format == TapLine.JSON ? " " : "\n";
    }

    /**
     * Returns the partially written line, or starts a line for the next queued message. If messages were dropped before
     * that message, writes a notice to the page first. Returns null if nothing is queued.
     */
    private synchronized TapLine.@Nullable Pieces currentLine(ByteArrayOutputStream page) {
        if (line != null) {
            return line;
        }
        QueuedMessage next = queue.poll();
        if (next == null) {
            writeMissed(page, missed);
            missed = 0;
            return null;
        }
        writeMissed(page, next.missedBefore());
        queuedBytes -= next.bytes();
        lineBytes = next.bytes();
        line = format.of(next.time(), next.message());
        return line;
    }

    private void writeMissed(ByteArrayOutputStream page, long messages) {
        if (messages > 0) {
            page.writeBytes((format.missed(messages) + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    private synchronized void releaseLine() {
        budget.release(lineBytes);
        lineBytes = 0;
        line = null;
    }

    /**
     * Always reports a long stall time, so that the memory budget drops tap messages before it drops messages queued
     * for peers.
     */
    @Override
    public synchronized MemoryBudget.Usage usage() {
        return new MemoryBudget.Usage(queuedBytes, lineBytes, TimeUnit.HOURS.toMillis(1));
    }

    @Override
    public synchronized void dropQueued(long bytes) {
        long dropped = 0;
        while (dropped < bytes && !queue.isEmpty()) {
            QueuedMessage newest = queue.removeLast();
            dropped += newest.bytes();
            missed += newest.missedBefore() + 1;
        }
        queuedBytes -= dropped;
        budget.release(dropped);
    }

    /** Ends the response immediately, even in the middle of a line. */
    @Override
    public void abortWrites() {
        close();
        end();
    }

    /** Ends the response once the queued messages have been written. */
    void end() {
        synchronized (this) {
            isEnded = true;
        }
        PagedResponse response = reader;
        if (response != null) {
            response.end();
        }
    }

    /** Discards all queued messages and releases their memory. */
    synchronized void close() {
        isEnded = true;
        dropQueued(Long.MAX_VALUE);
        releaseLine();
        missed = 0;
        budget.unregister(this);
    }
}
