package dev.rafthttp.system.matrix;

import dev.rafthttp.SnapshotSource;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/**
 * A snapshot source that pauses halfway until {@link #open} is called. It cannot rewind, so an interrupted transfer
 * succeeds only if it is resumed.
 */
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
        int end = gate.isDone() ? data.length : gatePosition();
        int count = Math.min(target.remaining(), end - (int) position);
        target.put(data, (int) position, count);
        return position == data.length ? -1 : count;
    }

    @Override
    public void demand(Runnable readable) {
        gate.minimalCompletionStage().thenRun(readable);
    }

    @Override
    public void close() {}
}
