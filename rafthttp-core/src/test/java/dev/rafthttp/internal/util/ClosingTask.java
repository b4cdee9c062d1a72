package dev.rafthttp.internal.util;

import java.io.Closeable;
import java.util.List;

/**
 * A task that a pool closes when it does not run it.
 *
 * @param done gets "run" or "closed"
 */
record ClosingTask(List<String> done) implements Runnable, Closeable {
    @Override
    public void run() {
        done.add("run");
    }

    @Override
    public void close() {
        done.add("closed");
    }
}
