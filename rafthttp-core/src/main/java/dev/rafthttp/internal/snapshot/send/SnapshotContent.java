package dev.rafthttp.internal.snapshot.send;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.nio.ByteBuffer;

/** The bytes that a transfer sends: the snapshot data, with the encoded message before or after it. */
record SnapshotContent(ByteString prefix, SourceReader data, ByteString suffix) {

    /** WIRE: etcd's request starts with the message. */
    static SnapshotContent ofPost(Message message, SourceReader data) {
        return new SnapshotContent(lengthOf(message).concat(message.toByteString()), data, ByteString.EMPTY);
    }

    /** An upload ends with the message, so that it can resume even if Raft resends the data with another message. */
    static SnapshotContent ofUpload(Message message, SourceReader data) {
        return new SnapshotContent(
                ByteString.EMPTY, data, message.toByteString().concat(lengthOf(message)));
    }

    private static ByteString lengthOf(Message message) {
        return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, message.getSerializedSize()));
    }

    long length() {
        return prefix.size() + data.size() + suffix.size();
    }

    /** Returns the whole content as the source of a body, without blocks. */
    BodyWriter.Source asBody() {
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(BodyWriter.BUFFER_BYTES, length()));
        return (position, then) ->
                data.execute(() -> then.accept(BodyWriter.Chunk.of(read(position, length(), buffer))));
    }

    /** Reads as much of a range as fits in the buffer, and returns the buffer. Call only from a task of the reader. */
    ByteBuffer read(long from, long to, ByteBuffer buffer) throws IOException {
        int count = (int) Math.min(buffer.capacity(), to - from);
        copy(prefix, from, buffer.clear().limit(count));
        long inData = from + buffer.position() - prefix.size();
        if (inData >= 0 && inData <= data.size()) {
            data.readFully(inData, buffer.limit((int) Math.min(count, buffer.position() + data.size() - inData)));
        }
        copy(suffix, from + buffer.position() - prefix.size() - data.size(), buffer.limit(count));
        return buffer.flip();
    }

    private static void copy(ByteString bytes, long from, ByteBuffer target) {
        if (from >= 0 && from < bytes.size()) {
            bytes.substring((int) from, (int) Math.min(bytes.size(), from + target.remaining()))
                    .copyTo(target);
        }
    }
}
