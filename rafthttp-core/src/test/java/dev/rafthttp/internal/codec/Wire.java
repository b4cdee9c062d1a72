package dev.rafthttp.internal.codec;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/** Reads a {@link FrameBuffer} the way a stream writer does. */
final class Wire {
    private Wire() {}

    /** Returns the buffer's content and clears it. */
    static ByteString drain(FrameBuffer buffer) {
        ByteString bytes = ByteString.EMPTY;
        for (ByteBuffer piece = buffer.next(); piece != null; piece = buffer.next()) {
            bytes = bytes.concat(ByteString.copyFrom(piece));
        }
        buffer.clear();
        return bytes;
    }
}
