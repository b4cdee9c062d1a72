package dev.rafthttp.sidecar.messages;

import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;

/** Charges a memory quota for the message that is being decoded from a POST body. */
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
