package dev.rafthttp.system.matrix;

import dev.rafthttp.SnapshotSource;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** A snapshot source that blocks halfway until {@link #open} is called. */
final class GatedSource implements SnapshotSource {
    private final byte[] data;
    private final CompletableFuture<Void> gate = new CompletableFuture<>();

    GatedSource(byte[] data) {
        this.data = data;
    }

    int gatePosition() {
        return data.length / 2;
    }

    void open() {
        gate.complete(null);
    }

    @Override
    public long size() {
        return data.length;
    }

    @Override
    public int read(long position, ByteBuffer target) {
        if (position >= gatePosition()) {
            gate.join();
        }
        int count = Math.min(target.remaining(), data.length - (int) position);
        target.put(data, (int) position, count);
        return position == data.length ? -1 : count;
    }

    @Override
    public void close() {
        open();
    }
}
