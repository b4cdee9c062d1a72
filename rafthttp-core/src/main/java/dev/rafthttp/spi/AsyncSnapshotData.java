package dev.rafthttp.spi;

import java.io.InputStream;

/**
 * snapshot data that still arrives over a network while the transport sends it on. Before each read, the transport asks
 * whether bytes have arrived, so that no thread waits for the network.
 */
public abstract class AsyncSnapshotData extends InputStream {
    /** For subclasses. */
    protected AsyncSnapshotData() {}

    /**
     * Whether the next read will return or throw without waiting. Must neither block nor throw. Called by the thread
     * that reads.
     *
     * @param arrived if the result is false, this must be run once, by any thread, as soon as the result would be true.
     *     It does not block
     */
    public abstract boolean isReadable(Runnable arrived);
}
