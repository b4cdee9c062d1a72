package dev.rafthttp;

/**
 * Limits in bytes. By default, each is a share of the largest heap that the JVM may use, so that a few messages of the
 * largest size fit beside everything else. While a message is received, it takes up to twice its size, and its size
 * once more where it is kept.
 *
 * @param messageBytes the largest message, and the largest frame of a stream: an eighth of the heap, at most 512 MiB
 * @param postBytes the largest posted message: a sixteenth of the heap, at most 64 MiB
 * @param queueBytes how much may wait in one queue: a sixteenth of the heap, at most 64 MiB
 * @param receiveBytes how much everything that is being received may take together: a quarter of the heap
 */
public record HeapLimits(int messageBytes, int postBytes, int queueBytes, long receiveBytes) {
    private static final int MIB = 1 << 20;

    /** The limit of etcd for a message. */
    private static final int MOST_MESSAGE_BYTES = 512 * MIB;

    /** The limit of etcd, since 3.6.14 and 3.7.1, for a message that comes with data. */
    private static final int MOST_POST_BYTES = 64 * MIB;

    private static final int MOST_QUEUE_BYTES = 64 * MIB;

    private static final int MESSAGE_SHARE = 8;
    private static final int POST_SHARE = 16;
    private static final int QUEUE_SHARE = 16;
    private static final int RECEIVE_SHARE = 4;

    /** The default limits of this JVM. */
    public static final HeapLimits OF_JVM = of(Runtime.getRuntime().maxMemory());

    /**
     * The default limits for a heap.
     *
     * @param heapBytes its largest size, 1 MiB or more
     */
    public static HeapLimits of(long heapBytes) {
        return new HeapLimits(
                (int) Math.min(MOST_MESSAGE_BYTES, heapBytes / MESSAGE_SHARE),
                (int) Math.min(MOST_POST_BYTES, heapBytes / POST_SHARE),
                (int) Math.min(MOST_QUEUE_BYTES, heapBytes / QUEUE_SHARE),
                heapBytes / RECEIVE_SHARE);
    }
}
