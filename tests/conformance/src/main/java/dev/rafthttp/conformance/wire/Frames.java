package dev.rafthttp.conformance.wire;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Writes frames: a length in eight bytes, and then that many bytes. On a msgapp stream, a byte before
 * the length tells the type.
 */
public final class Frames {
    static final int HEARTBEAT = 0;
    static final int APP_ENTRIES = 1;
    static final int MSG_APP = 2;

    private Frames() {}

    /** A number on the wire: eight bytes, the highest first. */
    public static byte[] u64(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    /** A message on the message stream, in the post of a snapshot, and at a sidecar's node side. */
    public static byte[] message(byte[] message) {
        return join(u64(message.length), message);
    }

    /** A whole message on the msgapp stream. */
    public static byte[] msgApp(byte[] message) {
        return join(new byte[] {MSG_APP}, message(message));
    }

    /** The header of an AppEntries frame, whose count may be wrong on purpose. */
    public static byte[] appEntriesHeader(long count) {
        return join(new byte[] {APP_ENTRIES}, u64(count));
    }

    /** Entries that follow the last ones of the same msgapp stream. */
    public static byte[] appEntries(List<byte[]> entries, long commit) {
        byte[][] parts = new byte[entries.size() + 2][];
        parts[0] = appEntriesHeader(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            parts[i + 1] = message(entries.get(i));
        }
        parts[parts.length - 1] = u64(commit);
        return join(parts);
    }

    /** All of the parts, one after the other. */
    public static byte[] join(byte[]... parts) {
        ByteBuffer all = ByteBuffer.allocate(
                Arrays.stream(parts).mapToInt(part -> part.length).sum());
        for (byte[] part : parts) {
            all.put(part);
        }
        return all.array();
    }
}
