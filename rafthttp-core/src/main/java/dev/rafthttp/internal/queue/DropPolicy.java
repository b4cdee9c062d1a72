package dev.rafthttp.internal.queue;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Selects the flows from which messages are dropped when a {@link FairQueue} has to free memory.
 *
 * <p>Always dropping from the longest flow would be unfair: thousands of stalled or flooding groups, each with a small
 * backlog, would displace one healthy group with large entries. Flows with recent drops are therefore selected first.
 * Among the remaining flows, older backlogs are selected before newer ones.
 */
final class DropPolicy {
    private DropPolicy() {}

    /**
     * Sorts nonempty flows in the order in which their messages should be dropped.
     *
     * @param sequence the queue's current sequence number
     */
    static void sort(List<Flow> flows, long sequence) {
        long median = medianBacklog(flows);
        flows.sort(Comparator.<Flow>comparingLong(flow -> -flow.lossScore())
                .thenComparing(flow -> !flow.key.bulk())
                .thenComparing(flow -> flow.bytes() < median)
                .thenComparingDouble(flow -> -relativeAge(flow, sequence)));
    }

    /** Returns the byte-weighted median backlog size: flows of at least this size hold half of all bytes. */
    private static long medianBacklog(List<Flow> flows) {
        long[] sizes = flows.stream().mapToLong(Flow::bytes).sorted().toArray();
        long remaining = Arrays.stream(sizes).sum() / 2;
        for (int i = sizes.length - 1; i >= 0; i--) {
            remaining -= sizes[i];
            if (remaining <= 0) {
                return sizes[i];
            }
        }
        return 0;
    }

    /**
     * Returns the age of a flow's backlog divided by its average message size. The division compensates for byte-based
     * scheduling, under which large messages wait longer even in a healthy flow.
     */
    private static double relativeAge(Flow flow, long sequence) {
        return (double) (sequence - flow.backlogStart) * flow.messages() / flow.bytes();
    }
}
