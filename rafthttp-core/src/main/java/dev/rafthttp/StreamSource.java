package dev.rafthttp;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;

/** The snapshot data in a stream. */
record StreamSource(InputStream data, long size) implements SnapshotSource {
    StreamSource {
        Objects.requireNonNull(data, "data");
        if (size < UNKNOWN_SIZE) {
            throw new IllegalArgumentException("size is " + size + ": expected 0 or more, or -1 if it is unknown");
        }
    }

    @Override
    public int read(long position, ByteBuffer target) throws IOException {
        int count = data.read(target.array(), target.arrayOffset() + target.position(), target.remaining());
        target.position(target.position() + Math.max(0, count));
        return count;
    }

    @Override
    public void close() throws IOException {
        data.close();
    }
}
