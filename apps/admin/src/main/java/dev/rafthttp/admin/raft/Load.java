package dev.rafthttp.admin.raft;

import dev.rafthttp.admin.raft.RaftStatus.Busy;
import java.util.concurrent.TimeUnit;

/** The traffic of one group in the present interval and the one before. Guarded by the group. */
final class Load {
    private static final long INTERVAL = TimeUnit.SECONDS.toNanos(5);

    private long startedAt;
    private long messages;
    private long bytes;
    private long earlierMessages;
    private long earlierBytes;

    Load(long now) {
        startedAt = now;
    }

    void add(int messageBytes, long now) {
        advance(now);
        messages++;
        bytes += messageBytes;
    }

    private void advance(long now) {
        long intervals = (now - startedAt) / INTERVAL;
        if (intervals > 0) {
            earlierMessages = intervals == 1 ? messages : 0;
            earlierBytes = intervals == 1 ? bytes : 0;
            messages = 0;
            bytes = 0;
            startedAt += intervals * INTERVAL;
        }
    }

    Busy status(long group, long now) {
        advance(now);
        double seconds = (INTERVAL + Math.max(0, now - startedAt)) / 1e9;
        return new Busy(
                Long.toUnsignedString(group),
                Math.round((earlierBytes + bytes) / seconds),
                Math.round(10 * (earlierMessages + messages) / seconds) / 10.0);
    }
}
