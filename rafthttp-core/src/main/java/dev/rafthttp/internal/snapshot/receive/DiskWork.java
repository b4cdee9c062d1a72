package dev.rafthttp.internal.snapshot.receive;

import java.io.IOException;

/** A task that accesses the disk. */
@FunctionalInterface
interface DiskWork {
    void run() throws IOException;
}
