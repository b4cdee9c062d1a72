package dev.rafthttp.internal.config;

/**
 * How many things a transport queues or does at a time. Not a setting: only tests use other values, to reach the
 * bounds quickly.
 *
 * @param queueMessages messages in the queue of one lane to one peer
 * @param pipelineInFlight concurrent posts to one peer
 * @param pipelineQueue messages that wait to be posted to one peer
 * @param concurrentSnapshots snapshots that are sent to one peer at a time
 * @param maxRemotes unknown members that may introduce themselves
 */
public record Capacities(
        int queueMessages, int pipelineInFlight, int pipelineQueue, int concurrentSnapshots, int maxRemotes) {
    /** The first three are etcd's {@code streamBufSize}, {@code connPerPipeline} and {@code pipelineBufSize}. */
    public static final Capacities DEFAULT = new Capacities(4096, 4, 64, 4, 16);
}
