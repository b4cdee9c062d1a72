package dev.rafthttp.cli.decode;

import dev.rafthttp.internal.codec.FrameDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Reads the first frame of a snapshot's body, which is a u64 length and a Message, and nothing of the snapshot data after
 * it.
 */
final class FirstFrame {
    private static final int BUFFER_BYTES = 64 << 10;

    private FirstFrame() {}

    /**
     * Reads the frame. Blocks until the whole frame has been read, or the body has ended. If the body ended within the
     * frame, the decoder is not at a frame's boundary afterwards.
     *
     * @param decoder a new decoder of the message stream
     * @throws dev.rafthttp.CorruptFrameException if the frame is not a message
     * @throws dev.rafthttp.FrameTooLargeException if the frame announces a size above the decoder's limit
     */
    static void read(InputStream in, FrameDecoder decoder, FrameDecoder.FrameSink sink) throws IOException {
        byte[] length = in.readNBytes(Long.BYTES);
        decoder.decode(ByteBuffer.wrap(length), sink);
        long left = length.length < Long.BYTES ? 0 : ByteBuffer.wrap(length).getLong();
        byte[] buffer = new byte[(int) Math.min(left, BUFFER_BYTES)];
        while (left > 0) {
            int read = in.read(buffer, 0, (int) Math.min(left, buffer.length));
            if (read < 0) {
                return;
            }
            left -= read;
            decoder.decode(ByteBuffer.wrap(buffer, 0, read), sink);
        }
    }
}
