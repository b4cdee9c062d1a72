package dev.rafthttp.sidecar.messages;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An outgoing MsgSnap that is buffered on disk instead of in memory. Not thread-safe. The caller must finish with
 * {@link #send} or {@link #close}.
 */
public interface LargeSnapshot extends AutoCloseable {
    /** A non-blocking factory for large snapshots. */
    @FunctionalInterface
    interface Factory {
        /** Creates a snapshot for an encoded message of the given size. */
        LargeSnapshot create(long bytes);
    }

    /**
     * Appends the next part of the encoded message. This method may block, but never does so on an event loop. If the
     * write fails, {@link #parse} throws the exception later.
     */
    void append(ByteBuffer bytes);

    /**
     * Returns the complete message without its snapshot data. Blocks.
     *
     * @throws InvalidProtocolBufferException if the bytes are not a message
     * @throws FrameTooLargeException if the message is too large even without its data
     * @throws IOException if the message could not be written to disk
     */
    Message parse() throws IOException;

    /**
     * Sends the parsed and validated message with its data. Raft is notified of the result exactly once.
     *
     * @return false if the snapshot was dropped immediately
     */
    boolean send(RoutedMessage snapshot);

    @Override
    void close();
}
