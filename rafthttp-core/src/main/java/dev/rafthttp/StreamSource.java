package dev.rafthttp;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;

/** Reads snapshot data from an input stream. */
record StreamSource(InputStream data, long size) implements SnapshotSource {
    StreamSource {
        Objects.requireNonNull(data, "data");
        if (size < UNKNOWN_SIZE) {
            throw new IllegalArgumentException(
                    "invalid snapshot size " + size + ": must be at least 0, or -1 if unknown");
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
