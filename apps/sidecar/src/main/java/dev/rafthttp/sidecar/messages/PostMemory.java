package dev.rafthttp.sidecar.messages;

import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;

/** Charges a quota for the message that a post is currently decoding. */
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
