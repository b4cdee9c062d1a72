package dev.rafthttp.sidecar.messages;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Bytes that are produced on demand. */
@FunctionalInterface
interface Pieces {
    /** Returns the next piece, which is valid until the next call, or null after the last. */
    @Nullable ByteBuffer next() throws IOException;
}
