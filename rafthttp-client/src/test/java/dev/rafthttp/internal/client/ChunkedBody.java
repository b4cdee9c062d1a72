package dev.rafthttp.internal.client;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * A received chunked body.
 *
 * @param bytes the data of all complete chunks
 * @param isWhole whether the terminating chunk was received before the connection closed
 */
record ChunkedBody(byte[] bytes, boolean isWhole, int largestChunk) {

    static ChunkedBody read(InputStream in) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int largest = 0;
        while (true) {
            String size = ReceivedHeaders.line(in);
            if (size == null) {
                return new ChunkedBody(bytes.toByteArray(), false, largest);
            }
            int length = Integer.parseInt(size, 16);
            largest = Math.max(largest, length);
            byte[] data = in.readNBytes(length);
            ReceivedHeaders.line(in);
            if (length == 0 || data.length < length) {
                return new ChunkedBody(bytes.toByteArray(), length == 0, largest);
            }
            bytes.writeBytes(data);
        }
    }
}
