package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;

/** Decodes the message that comes with snapshot data. */
public final class SnapshotMessages {
    private SnapshotMessages() {}

    /**
     * Decodes a message within the limits of memory.
     *
     * @param limit of an encoded message, in bytes
     * @param charge pays for the decoded message
     * @throws IOException if the bytes are no message
     * @throws FrameTooLargeException if the decoded message would be too large
     * @throws MemoryLimitException if there is no memory for it now
     */
    public static Message parse(ByteString encoded, int limit, Quota.Charge charge) throws IOException {
        charge.reserve(Messages.heapBytesToParse(encoded, limit));
        return Messages.parse(encoded);
    }
}
