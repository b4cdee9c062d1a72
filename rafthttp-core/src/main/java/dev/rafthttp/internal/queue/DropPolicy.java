package dev.rafthttp.internal.queue;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Chooses the flows that lose messages when a {@link FairQueue} has to shrink.
 *
 * <p>Dropping from the longest flow is not enough: thousands of stalled or flooding groups, each with a small backlog,
 * would displace one healthy group with large entries. Flows with recent drops are therefore chosen first. Among the
 * others, older backlogs are chosen before newer ones.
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
     * Returns the backlog's age relative to its average message size. Flows are served by bytes, so large messages wait
     * longer even in a healthy flow.
     */
    private static double relativeAge(Flow flow, long sequence) {
        return (double) (sequence - flow.backlogStart) * flow.messages() / flow.bytes();
    }
}
