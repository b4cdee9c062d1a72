package dev.rafthttp.sidecar.messages;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.rafthttp.Envelope;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Encodes one {@link ReceivedSnapshot} for the node, in pieces. Inline data is streamed from its file between a prefix
 * and a suffix, so memory use does not depend on its size. Every method may block. Not thread-safe.
 */
final class SnapshotEncoder {
    /** A multiple of three, so that the Base64 of consecutive pieces can be concatenated. */
    private static final int PIECE_BYTES = 48 << 10;

    private final ByteBuffer prefix;
    private final @Nullable FileChannel data;
    private final long dataBytes;
    private final boolean base64;
    private final ByteBuffer suffix;
    private final ByteBuffer buffer;
    private long position;

    private SnapshotEncoder(ByteString prefix, @Nullable FileChannel data, boolean base64, ByteString suffix)
            throws IOException {
        this.prefix = prefix.asReadOnlyByteBuffer();
        this.data = data;
        this.dataBytes = data == null ? 0 : data.size();
        this.base64 = base64;
        this.suffix = suffix.asReadOnlyByteBuffer();
        this.buffer = ByteBuffer.allocate((int) Math.min(dataBytes, PIECE_BYTES));
    }

    /** Encodes a snapshot as a frame. */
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
        return new SnapshotEncoder(prefix, data, false, after);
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

    /** Encodes a snapshot as a line of JSON. */
    static SnapshotEncoder json(ReceivedSnapshot snapshot) throws IOException {
        JsonObject json =
                JsonParser.parseString(MessageJson.print(snapshot.envelope())).getAsJsonObject();
        snapshot.separateDataBytes().ifPresent(bytes -> json.addProperty("separateDataBytes", Long.toString(bytes)));
        FileChannel data = snapshot.inlineData();
        if (data == null) {
            return new SnapshotEncoder(ByteString.copyFromUtf8(json + "\n"), null, false, ByteString.EMPTY);
        }
        // Move snapshot.data to the end, and split the text inside its empty string.
        JsonObject fields = json.has("snapshot") ? json.remove("snapshot").getAsJsonObject() : new JsonObject();
        fields.remove("data");
        fields.addProperty("data", "");
        json.add("snapshot", fields);
        String text = json + "\n";
        int split = text.lastIndexOf('"');
        return new SnapshotEncoder(
                ByteString.copyFromUtf8(text.substring(0, split)),
                data,
                true,
                ByteString.copyFromUtf8(text.substring(split)));
    }

    /** Returns the size of a frame in bytes. */
    long frameBytes() {
        return prefix.limit() + dataBytes + suffix.limit();
    }

    /** Returns the next piece, which is valid until the next call, or null after the last. */
    @Nullable ByteBuffer next() throws IOException {
        if (prefix.hasRemaining()) {
            return slice(prefix);
        }
        if (data != null && position < dataBytes) {
            buffer.clear().limit((int) Math.min(buffer.capacity(), dataBytes - position));
            while (buffer.hasRemaining()) {
                if (data.read(buffer, position + buffer.position()) < 0) {
                    throw new EOFException("snapshot data ended before its size of " + dataBytes + " bytes");
                }
            }
            position += buffer.flip().remaining();
            return base64 ? Base64.getEncoder().encode(buffer) : buffer;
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
