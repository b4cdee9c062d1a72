package dev.rafthttp.conformance.wire;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** Encodes frames as an 8-byte length followed by the payload. Frames on a msgapp stream start with a type byte. */
public final class Frames {
    static final int HEARTBEAT = 0;
    static final int APP_ENTRIES = 1;
    static final int MSG_APP = 2;

    private Frames() {}

    /** Encodes a 64-bit big-endian integer. */
    public static byte[] u64(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    /** Returns a length-prefixed message, as used by the message stream, snapshot posts and the node API. */
    public static byte[] message(byte[] message) {
        return join(u64(message.length), message);
    }

    /** Returns a full MsgApp frame for the msgapp stream. */
    public static byte[] msgApp(byte[] message) {
        return join(new byte[] {MSG_APP}, message(message));
    }

    /** Returns an AppEntries frame header. The count is not validated. */
    public static byte[] appEntriesHeader(long count) {
        return join(new byte[] {APP_ENTRIES}, u64(count));
    }

    /** Returns an AppEntries frame. Its term and index are implied by the previous frame on the stream. */
    public static byte[] appEntries(List<byte[]> entries, long commit) {
        byte[][] parts = new byte[entries.size() + 2][];
        parts[0] = appEntriesHeader(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            parts[i + 1] = message(entries.get(i));
        }
        parts[parts.length - 1] = u64(commit);
        return join(parts);
    }

    /** Concatenates the arrays. */
    public static byte[] join(byte[]... parts) {
        ByteBuffer all = ByteBuffer.allocate(
                Arrays.stream(parts).mapToInt(part -> part.length).sum());
        for (byte[] part : parts) {
            all.put(part);
        }
        return all.array();
    }
}
