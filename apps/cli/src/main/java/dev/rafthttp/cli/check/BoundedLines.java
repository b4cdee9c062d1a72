package dev.rafthttp.cli.check;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** A JSON Lines stream that fails if parsing a single line would exceed a memory limit. Not thread-safe. */
public final class BoundedLines extends FilterInputStream {
    /**
     * Estimated heap bytes per input byte. The input is copied into the line buffer, Gson's tree, the protobuf parser
     * and the message.
     */
    private static final int BYTE_COST = 10;

    /**
     * Estimated heap bytes per JSON value. Parsing builds two trees, and each value needs a node and a map or list slot
     * in both. A value may also become a Raft entry.
     */
    private static final int VALUE_COST = 384;

    private final long maxBytes;
    private long line = 1;
    private long cost;
    private byte last;

    /** Allows each line half of the heap. */
    public BoundedLines(InputStream in) {
        this(in, Runtime.getRuntime().maxMemory() / 2);
    }

    /** @param maxBytes the maximum estimated heap usage of one line */
    BoundedLines(InputStream in, long maxBytes) {
        super(in);
        this.maxBytes = maxBytes;
    }

    /** Returns whether the bytes that were read so far end with a line terminator. */
    boolean endsWithNewline() {
        return last == '\n' || last == '\r';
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
            last = target[i];
            switch (last) {
                case '\n' -> {
                    line++;
                    cost = 0;
                }
                case '{', '[', ',' -> cost += VALUE_COST;
                default -> cost += BYTE_COST;
            }
            if (cost > maxBytes) {
                throw new IOException("line " + line + " is too large: parsing it would exceed the memory limit of "
                        + maxBytes + " bytes (half of the heap)");
            }
        }
        return read;
    }
}
