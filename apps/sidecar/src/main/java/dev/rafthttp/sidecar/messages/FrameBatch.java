package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.sidecarclient.internal.NodeFrameEncoder;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes messages as {@link NodeFrames}. */
public final class FrameBatch implements MessageBatch {
    public static final String CONTENT_TYPE = "application/octet-stream";

    private final NodeFrameEncoder buffer = new NodeFrameEncoder();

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
