package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;

/** Decodes the message that accompanies snapshot data. */
public final class SnapshotMessages {
    private SnapshotMessages() {}

    /**
     * Decodes a message, subject to the size limit and the memory quota.
     *
     * @param limit the message size limit in bytes
     * @param charge reserves the memory for the decoded message
     * @throws IOException if the message is malformed
     * @throws FrameTooLargeException if the decoded message would exceed the limit
     * @throws MemoryLimitException if the quota is exhausted
     */
    public static Message parse(ByteString encoded, int limit, Quota.Charge charge) throws IOException {
        charge.reserve(Messages.heapBytesToParse(encoded, limit));
        return Messages.parse(encoded);
    }
}
