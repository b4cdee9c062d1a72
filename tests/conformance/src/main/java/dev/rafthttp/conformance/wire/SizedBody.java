package dev.rafthttp.conformance.wire;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/** Reads a fixed-length HTTP body. */
final class SizedBody extends InputStream {
    private final InputStream in;
    private long remaining;

    SizedBody(InputStream in, long length) {
        this.in = in;
        this.remaining = length;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (remaining == 0) {
            return -1;
        }
        int count = in.read(into, offset, (int) Math.min(length, remaining));
        if (count < 0) {
            throw new EOFException("connection closed with " + remaining + " body bytes remaining");
        }
        remaining -= count;
        return count;
    }
}
