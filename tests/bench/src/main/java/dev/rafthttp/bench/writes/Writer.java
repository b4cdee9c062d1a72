package dev.rafthttp.bench.writes;

import java.io.IOException;

/** One client of a store. Belongs to one thread at a time. */
@FunctionalInterface
interface Writer {
    /**
     * Writes once, and waits until the write has been acknowledged.
     *
     * @throws IOException if it is rejected
     */
    void write() throws IOException;
}
