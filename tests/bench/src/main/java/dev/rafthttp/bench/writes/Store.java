package dev.rafthttp.bench.writes;

import java.io.IOException;

/** Three members of a replicated store. They live until the store is closed, and are idle between measurements. */
public interface Store extends AutoCloseable {

    /**
     * Writes for a time.
     *
     * @param writers how many clients write at the same time
     * @throws IllegalStateException if a write fails, for example because the leader has changed
     */
    Sample measure(int writers, int seconds) throws IOException, InterruptedException;

    @Override
    void close();
}
