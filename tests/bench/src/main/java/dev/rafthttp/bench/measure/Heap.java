package dev.rafthttp.bench.measure;

import java.lang.management.ManagementFactory;

/** Measures heap use in this process. */
public final class Heap {
    private Heap() {}

    /** Returns the used heap in bytes after a full collection. */
    public static long liveBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
