package dev.rafthttp.bench.writes;

import java.io.IOException;

/** A running three-member replicated store. */
interface Store extends AutoCloseable {

    /** Returns the cost of starting the store and electing a leader. */
    Sample startup();

    /**
     * Writes to the leader for the given duration.
     *
     * @param writers the number of concurrent clients
     */
    Sample measure(int writers, int seconds) throws IOException, InterruptedException;

    @Override
    void close();
}
