package dev.rafthttp.conformance.wire;

import java.io.IOException;
import java.io.InputStream;

/** Decodes a chunked HTTP body. Reading can resume after a timeout. */
final class ChunkedBody extends InputStream {
    private static final int HEX = 16;

    private final HttpConnection connection;
    private byte[] chunk = new byte[0];
    private int at;
    private boolean isFirst = true;
    private boolean isEnded;

    ChunkedBody(HttpConnection connection) {
        this.connection = connection;
    }

    @Override
    public int read() throws IOException {
        return hasMore() ? chunk[at++] & 0xff : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!hasMore()) {
            return -1;
        }
        int count = Math.min(length, chunk.length - at);
        System.arraycopy(chunk, at, into, offset, count);
        at += count;
        return count;
    }

    private boolean hasMore() throws IOException {
        if (at < chunk.length) {
            return true;
        }
        if (isEnded) {
            return false;
        }
        // Read the previous chunk's CRLF lazily because it may not arrive until the next chunk.
        if (!isFirst) {
            String rest = connection.readLine();
            if (!rest.isEmpty()) {
                throw new IOException("unexpected data after chunk: " + rest);
            }
            isFirst = true;
        }
        int length = Integer.parseInt(connection.readLine().split(";", 2)[0].strip(), HEX);
        chunk = connection.readBytes(length);
        at = 0;
        if (length == 0) {
            connection.readLine();
            isEnded = true;
            return false;
        }
        isFirst = false;
        return true;
    }
}
