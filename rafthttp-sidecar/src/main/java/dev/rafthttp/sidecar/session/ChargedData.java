package dev.rafthttp.sidecar.session;

import com.google.protobuf.ByteString;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.memory.Quota;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Snapshot data in memory, which is charged to a quota. Closing it frees both the charge and the data. Thread-safe. */
final class ChargedData implements SnapshotSource {
    private final long size;
    private final Quota.Charge charge;
    private volatile ByteString data;

    ChargedData(ByteString data, Quota.Charge charge) {
        this.size = data.size();
        this.charge = charge;
        this.data = data;
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public int read(long position, ByteBuffer target) throws IOException {
        return SnapshotSource.of(data).read(position, target);
    }

    @Override
    public void close() {
        data = ByteString.EMPTY;
        charge.close();
    }
}
