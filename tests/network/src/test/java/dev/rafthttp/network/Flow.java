package dev.rafthttp.network;

import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Numbers the messages of one type and tracks their loss, order and latency. Thread-safe. */
final class Flow {
    private static final long ORIGIN_NANOS = System.nanoTime();

    private final List<Long> latencies = new ArrayList<>();
    private long sent;
    private long highest;
    private long reordered;

    /** Stores a sequence number in the message's index field and the send time in its commit field. */
    synchronized Message.Builder stamp(Message.Builder message) {
        return message.setIndex(++sent).setCommit(System.nanoTime() - ORIGIN_NANOS);
    }

    synchronized void onReceive(Message message) {
        latencies.add(System.nanoTime() - ORIGIN_NANOS - message.getCommit());
        if (message.getIndex() <= highest) {
            reordered++;
        }
        highest = Math.max(highest, message.getIndex());
    }

    synchronized long received() {
        return latencies.size();
    }

    /** Returns the number of messages that are lost or still in flight. */
    synchronized long missing() {
        return sent - received();
    }

    /** Returns the number of duplicate or out-of-order messages. */
    synchronized long reordered() {
        return reordered;
    }

    /** Returns a quantile of the one-way latency. */
    synchronized double latencyMillis(double quantile) {
        Collections.sort(latencies);
        return latencies.isEmpty() ? Double.NaN : latencies.get((int) (quantile * (latencies.size() - 1))) / 1e6;
    }
}
