package dev.rafthttp.bench.writes;

import java.io.IOException;

/** Three members of a replicated store. They run until the store is closed. */
interface Store extends AutoCloseable {

    /** What it took to start the store and elect a leader. */
    Sample startup();

    /**
     * Writes to the leader for a time.
     *
     * @param writers the number of concurrent clients
     */
    Sample measure(int writers, int seconds) throws IOException, InterruptedException;

    @Override
    void close();
}
