package dev.rafthttp.sidecar.messages;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A byte sequence that is produced incrementally. */
@FunctionalInterface
interface Pieces {
    /** Returns the next buffer, or null at the end of the sequence. The buffer is valid until the next call. */
    @Nullable ByteBuffer next() throws IOException;
}
