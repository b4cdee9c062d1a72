package dev.rafthttp;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/** Reads snapshot data from memory. */
record BytesSource(ByteString data) implements SnapshotSource {

    @Override
    public long size() {
        return data.size();
    }

    @Override
    public int read(long position, ByteBuffer target) {
        if (position >= data.size()) {
            return -1;
        }
        int count = (int) Math.min(target.remaining(), data.size() - position);
        data.substring((int) position, (int) position + count).copyTo(target);
        return count;
    }

    @Override
    public void close() {}
}
