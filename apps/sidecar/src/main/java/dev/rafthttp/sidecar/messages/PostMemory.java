package dev.rafthttp.sidecar.messages;

import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;

/** Tracks the memory used to decode a posted message, and charges it to a quota. */
final class PostMemory implements NodeFrameDecoder.Memory {
    private final Quota.Charge charge;

    PostMemory(Quota quota) {
        this.charge = quota.open();
    }

    @Override
    public void use(long bytes) {
        if (bytes == 0) {
            charge.release();
        } else {
            charge.reserve(bytes);
        }
    }

    @Override
    public void close() {
        charge.close();
    }
}
