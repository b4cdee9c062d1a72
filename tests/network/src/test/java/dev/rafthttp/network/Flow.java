package dev.rafthttp.network;

import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Numbers the messages of one type, and notes how they arrive. Any thread. */
final class Flow {
    private static final long ORIGIN_NANOS = System.nanoTime();

    private final List<Long> latencies = new ArrayList<>();
    private long sent;
    private long highest;
    private long reordered;

    /** Gives a message its number as the index, and the time as the commit index. */
    synchronized Message.Builder number(Message.Builder message) {
        return message.setIndex(++sent).setCommit(System.nanoTime() - ORIGIN_NANOS);
    }

    synchronized void arrived(Message message) {
        latencies.add(System.nanoTime() - ORIGIN_NANOS - message.getCommit());
        if (message.getIndex() <= highest) {
            reordered++;
        }
        highest = Math.max(highest, message.getIndex());
    }

    synchronized long received() {
        return latencies.size();
    }

    /** How many are lost, or still under way. */
    synchronized long missing() {
        return sent - received();
    }

    /** How many came twice, or after a later one. */
    synchronized long reordered() {
        return reordered;
    }

    /** A quantile of the time from sending to arrival. */
    synchronized double latencyMillis(double quantile) {
        Collections.sort(latencies);
        return latencies.isEmpty() ? Double.NaN : latencies.get((int) (quantile * (latencies.size() - 1))) / 1e6;
    }
}
