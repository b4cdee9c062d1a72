package dev.rafthttp.cli.check;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Lines of JSON, which fail at a line that would take too much memory once it is parsed. Belongs to one thread. */
final class BoundedLines extends FilterInputStream {
    /** A byte is copied as the line grows, and again for Gson's tree, for protobuf's parser and into the message. */
    private static final int BYTE_COST = 10;

    /** A value is an element of two trees, with its place in a map or list, and an entry. */
    private static final int VALUE_COST = 384;

    private final long maxBytes;
    private long line = 1;
    private long cost;

    /** @param maxBytes how much of the heap one line may take */
    BoundedLines(InputStream in, long maxBytes) {
        super(in);
        this.maxBytes = maxBytes;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int read = in.read(target, offset, length);
        for (int i = offset; i < offset + read; i++) {
            switch (target[i]) {
                case '\n' -> {
                    line++;
                    cost = 0;
                }
                case '{', '[', ',' -> cost += VALUE_COST;
                default -> cost += BYTE_COST;
            }
            if (cost > maxBytes) {
                throw new IOException(
                        "line " + line + " would take more than " + maxBytes + " bytes of memory, half of the heap");
            }
        }
        return read;
    }
}
