package dev.rafthttp.sidecarclient;

import dev.rafthttp.SnapshotSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Snapshot data that can be read only once. That is enough here, because the sidecar stores it before uploading.
 *
 * @param size in bytes, or -1 if unknown
 */
record StreamSource(InputStream data, long size) implements SnapshotSource {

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
