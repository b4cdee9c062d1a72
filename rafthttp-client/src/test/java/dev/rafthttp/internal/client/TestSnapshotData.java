package dev.rafthttp.internal.client;

import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** A stream of zeros that ends, fails or blocks after a given number of bytes, and records whether it was closed. */
final class TestSnapshotData extends InputStream {
    private final long size;
    private final @Nullable Exception failure;
    private final boolean blocks;
    private final CountDownLatch blocked = new CountDownLatch(1);
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile long position;

    private TestSnapshotData(long size, @Nullable Exception failure, boolean blocks) {
        this.size = size;
        this.failure = failure;
        this.blocks = blocks;
    }

    static TestSnapshotData of(long size) {
        return new TestSnapshotData(size, null, false);
    }

    static TestSnapshotData endless() {
        return of(Long.MAX_VALUE);
    }

    static TestSnapshotData failing(long size, Exception failure) {
        return new TestSnapshotData(size, failure, false);
    }

    /** Returns a stream that blocks after {@code size} bytes until it is closed. */
    static TestSnapshotData blocking(long size) {
        return new TestSnapshotData(size, null, true);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : 0;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (position == size) {
            return end();
        }
        int count = (int) Math.min(length, size - position);
        position = position + count;
        return count;
    }

    private int end() throws IOException {
        if (failure instanceof IOException io) {
            throw io;
        }
        if (failure instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        if (blocks) {
            blocked.countDown();
            try {
                closed.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            throw new IOException("closed");
        }
        return -1;
    }

    long position() {
        return position;
    }

    boolean isBlocked() {
        return blocked.getCount() == 0;
    }

    boolean isClosed() {
        return closed.getCount() == 0;
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
