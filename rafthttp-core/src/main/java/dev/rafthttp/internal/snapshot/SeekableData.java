package dev.rafthttp.internal.snapshot;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;

/** Snapshot data that can be read again from its beginning. One thread at a time reads. */
public final class SeekableData extends InputStream implements Rewindable {
    private final SeekableByteChannel channel;
    private long position;

    /** @param channel is read from position 0, and closed with this stream */
    public SeekableData(SeekableByteChannel channel) {
        this.channel = channel;
    }

    /** Opens a file for reading, on the caller's thread. */
    public static SeekableByteChannel open(Path file) throws IOException {
        return FileChannel.open(file);
    }

    @Override
    public void rewind() {
        position = 0;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (position == 0) {
            channel.position(0);
        }
        int count = channel.read(ByteBuffer.wrap(target, offset, length));
        position += Math.max(0, count);
        return count;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
