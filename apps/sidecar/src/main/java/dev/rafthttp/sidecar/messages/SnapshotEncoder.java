package dev.rafthttp.sidecar.messages;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally encodes one {@link ReceivedSnapshot} as a frame. Inline snapshot data is streamed from its file, so
 * memory use does not depend on the snapshot size. Every method may block. Not thread-safe.
 */
final class SnapshotEncoder implements Pieces {
    private static final int PIECE_BYTES = 64 << 10;

    private final ByteBuffer prefix;
    private final @Nullable FileChannel data;
    private final long dataBytes;

    private final ByteBuffer suffix;
    private final ByteBuffer buffer;
    private long position;

    private SnapshotEncoder(ByteString prefix, @Nullable FileChannel data, ByteString suffix) throws IOException {
        this.prefix = prefix.asReadOnlyByteBuffer();
        this.data = data;
        this.dataBytes = data == null ? 0 : data.size();

        this.suffix = suffix.asReadOnlyByteBuffer();
        this.buffer = ByteBuffer.allocate((int) Math.min(dataBytes, PIECE_BYTES));
    }

    static SnapshotEncoder frame(ReceivedSnapshot snapshot) throws IOException {
        Envelope envelope = snapshot.envelope();
        Message message = envelope.message();
        FileChannel data = snapshot.inlineData();
        ByteString before = message.toByteString();
        ByteString after = ByteString.EMPTY;
        long dataBytes = 0;
        if (data != null) {
            dataBytes = data.size();
            after = message.getSnapshot().toBuilder().clearData().build().toByteString();
            ByteString dataHeader = fieldHeader(Snapshot.DATA_FIELD_NUMBER, dataBytes);
            before = message.toBuilder()
                    .clearSnapshot()
                    .build()
                    .toByteString()
                    .concat(fieldHeader(Message.SNAPSHOT_FIELD_NUMBER, dataHeader.size() + dataBytes + after.size()))
                    .concat(dataHeader);
        }
        long length = before.size() + dataBytes + after.size();
        ByteString prefix = ByteString.copyFrom(NodeFrames.header(envelope.group(), envelope.peer(), length))
                .concat(before);
        if (snapshot.separateDataBytes().isPresent()) {
            prefix = ByteString.copyFrom(
                            NodeFrames.separateData(snapshot.separateDataBytes().getAsLong()))
                    .concat(prefix);
        }
        return new SnapshotEncoder(prefix, data, after);
    }

    /** Returns the tag and the length of a length-delimited protobuf field. */
    private static ByteString fieldHeader(int number, long length) throws IOException {
        ByteString.Output bytes = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt64NoTag(length);
        out.flush();
        return bytes.toByteString();
    }

    /** Returns the total frame size in bytes. */
    long frameBytes() {
        return prefix.limit() + dataBytes + suffix.limit();
    }

    @Override
    public @Nullable ByteBuffer next() throws IOException {
        if (prefix.hasRemaining()) {
            return slice(prefix);
        }
        if (data != null && position < dataBytes) {
            buffer.clear().limit((int) Math.min(buffer.capacity(), dataBytes - position));
            while (buffer.hasRemaining()) {
                if (data.read(buffer, position + buffer.position()) < 0) {
                    throw new EOFException("snapshot data file is shorter than the expected " + dataBytes + " bytes");
                }
            }
            position += buffer.flip().remaining();
            return buffer;
        }
        return suffix.hasRemaining() ? slice(suffix) : null;
    }

    private static ByteBuffer slice(ByteBuffer source) {
        int count = Math.min(source.remaining(), PIECE_BYTES);
        ByteBuffer piece = source.slice(source.position(), count);
        source.position(source.position() + count);
        return piece;
    }
}
