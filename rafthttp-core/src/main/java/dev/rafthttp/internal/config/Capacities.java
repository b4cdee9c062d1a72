package dev.rafthttp.internal.config;

/**
 * Queue and concurrency limits of a transport. Not configurable; tests lower them to reach the limits quickly.
 *
 * @param queueMessages maximum queued messages per lane and peer
 * @param pipelineInFlight maximum concurrent posts per peer
 * @param pipelineQueue maximum messages waiting to be posted per peer
 * @param concurrentSnapshots maximum concurrent snapshot transfers per peer
 * @param maxRemotes maximum number of unknown members accepted as remotes
 */
public record Capacities(
        int queueMessages, int pipelineInFlight, int pipelineQueue, int concurrentSnapshots, int maxRemotes) {
    /**
     * The default limits. The first three match etcd's {@code streamBufSize}, {@code connPerPipeline} and {@code
     * pipelineBufSize}.
     */
    public static final Capacities DEFAULT = new Capacities(4096, 4, 64, 4, 16);
}
