package dev.rafthttp.bench.writes;

import java.io.IOException;

/** A store client. Not thread-safe. */
@FunctionalInterface
interface Writer {
    /**
     * Performs one write and waits for the acknowledgement.
     *
     * @throws IOException if the write is rejected
     */
    void write() throws IOException;
}
