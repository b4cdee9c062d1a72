package dev.rafthttp.system.stress;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a {@code GET /v1/messages} response, parsing only the type, sender and index of each message. */
final class OutlineReader implements Closeable {
    /** The number of leading bytes to parse. This covers the fields before the entries in both protobuf and JSON. */
    private static final int OUTLINE_BYTES = 256;

    private static final long ENVELOPE = US_ASCII.encode("ENVELOPE").getLong();
    private static final long SEPARATE = US_ASCII.encode("SEPARATE").getLong();
    private static final Pattern JSON_FIELDS =
            Pattern.compile("\"type\":\"(\\w+)\".*?\"from\":\"(\\d+)\".*?\"index\":\"(\\d+)\"");

    private final DataInputStream in;
    private final boolean isJson;
    private final byte[] buffer = new byte[64 << 10];
    private int position;
    private int end;

    OutlineReader(InputStream body, boolean isJson) {
        this.in = new DataInputStream(new BufferedInputStream(body));
        this.isJson = isJson;
    }

    /** Consumes the next message completely and returns its leading fields. */
    Message next() throws IOException {
        return isJson ? nextLine() : nextFrame();
    }

    private Message nextFrame() throws IOException {
        long length = in.readLong();
        while (length == SEPARATE || length == ENVELOPE) {
            in.skipNBytes(length == SEPARATE ? Long.BYTES : 2 * Long.BYTES);
            length = in.readLong();
        }
        byte[] start = in.readNBytes((int) Math.min(length, OUTLINE_BYTES));
        for (long left = length - start.length; left > 0; left -= buffer.length) {
            in.readFully(buffer, 0, (int) Math.min(left, buffer.length));
        }
        CodedInputStream fields = CodedInputStream.newInstance(start);
        int scalarBytes = 0;
        while (!fields.isAtEnd() && WireFormat.getTagWireType(fields.readTag()) == WireFormat.WIRETYPE_VARINT) {
            fields.readRawVarint64();
            scalarBytes = fields.getTotalBytesRead();
        }
        return Message.parser().parseFrom(start, 0, scalarBytes);
    }

    private Message nextLine() throws IOException {
        StringBuilder start = new StringBuilder();
        for (byte next = nextByte(); next != '\n'; next = nextByte()) {
            if (start.length() < OUTLINE_BYTES) {
                start.append((char) next);
            }
        }
        Matcher fields = JSON_FIELDS.matcher(start);
        if (!fields.find()) {
            throw new IllegalStateException("unexpected JSON message: " + start);
        }
        return Message.newBuilder()
                .setType(MessageType.valueOf(fields.group(1)))
                .setFrom(Long.parseLong(fields.group(2)))
                .setIndex(Long.parseLong(fields.group(3)))
                .build();
    }

    /** Reads one byte. Avoids {@link BufferedInputStream#read()}, which acquires a lock for each byte. */
    private byte nextByte() throws IOException {
        if (position == end) {
            position = 0;
            end = in.read(buffer);
            if (end < 0) {
                throw new EOFException();
            }
        }
        return buffer[position++];
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
