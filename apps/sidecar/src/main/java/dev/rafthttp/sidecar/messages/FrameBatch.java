package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.sidecarclient.internal.NodeFrameEncoder;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Messages as {@link NodeFrames}. */
public final class FrameBatch implements MessageBatch {
    public static final String CONTENT_TYPE = "application/octet-stream";

    /** Fits into one array of the buffer, and therefore into one write. */
    private static final int CAPACITY = 60 << 10;

    private final NodeFrameEncoder buffer = new NodeFrameEncoder();

    @Override
    public int capacity() {
        return CAPACITY;
    }

    @Override
    public void add(Envelope envelope) {
        buffer.add(envelope);
    }

    @Override
    public @Nullable ByteBuffer next() {
        return buffer.next();
    }

    @Override
    public void clear() {
        buffer.clear();
    }

    @Override
    public SnapshotEncoder encode(ReceivedSnapshot snapshot) throws IOException {
        return SnapshotEncoder.frame(snapshot);
    }
}
