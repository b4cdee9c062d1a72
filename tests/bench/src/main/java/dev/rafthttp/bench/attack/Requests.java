package dev.rafthttp.bench.attack;

import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.link.SidecarLink;
import dev.rafthttp.member.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** The bytes that attackers send. */
final class Requests {
    static final byte[] NOTHING = {};

    /** A chunk of one byte. */
    static final byte[] ONE_BYTE = bytes("1\r\n\0\r\n");

    /** A member that the sidecar knows, and that is down. Whoever knows its ID can pretend to be it. */
    private static final MemberId ABSENT = SidecarLink.ABSENT;

    private static final String CHUNKED = "Transfer-Encoding: chunked";

    /** Link heartbeats of the msgapp stream are one byte each, 0. */
    private static final int HEARTBEATS = 64 << 10;

    private static final int MILLION = 1_000_000;

    /** The first byte of a frame of the msgapp stream that has only entries. */
    private static final byte APP_ENTRIES = 1;

    /** No message has a field with this number, or a higher one. */
    private static final int FIRST_UNKNOWN = 1_000;

    /** The tag and the length of an entry without any field. */
    private static final byte[] EMPTY_ENTRY = {Message.ENTRIES_FIELD_NUMBER << 3 | 2, 0};

    private Requests() {}

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The head of a post without end, in the name of the member that is down. */
    static byte[] endless(String path) {
        return endless(path, ABSENT);
    }

    static byte[] endless(String path, MemberId from) {
        return head(path, from, CHUNKED);
    }

    private static byte[] head(String path, MemberId from, String length) {
        return bytes(String.join(
                "\r\n",
                "POST " + path + " HTTP/1.1",
                "Host: localhost",
                "X-Server-From: " + from,
                "X-Server-Version: 3.6.0",
                "X-Min-Cluster-Version: 3.0.0",
                "X-Etcd-Cluster-ID: 1",
                "X-Raft-To: " + Link.RECEIVER,
                "Content-Type: application/octet-stream",
                length,
                "",
                ""));
    }

    /**
     * A whole post in the name of the member that is down.
     *
     * @param missing how many more bytes are announced
     */
    static byte[] post(String path, byte[] body, int missing) {
        return join(head(path, ABSENT, "Connection: close\r\nContent-Length: " + (body.length + missing)), body);
    }

    /** A stream in the name of the member that is down, and its first bytes. */
    static byte[] stream(String type, byte[] first) {
        return join(endless("/raft/stream/" + type), chunk(first));
    }

    private static byte[] chunk(byte[] bytes) {
        return join(bytes(Integer.toHexString(bytes.length) + "\r\n"), bytes, bytes("\r\n"));
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            whole.writeBytes(part);
        }
        return whole.toByteArray();
    }

    private static byte[] repeat(byte[] bytes, int times) {
        ByteBuffer all = ByteBuffer.allocate(times * bytes.length);
        for (int i = 0; i < times; i++) {
            all.put(bytes);
        }
        return all.array();
    }

    private static Message.Builder message(MessageType type) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(ABSENT.value())
                .setTo(Link.RECEIVER.value())
                .setTerm(1);
    }

    private static byte[] frame(byte[] message) {
        return join(ByteBuffer.allocate(Long.BYTES).putLong(message.length).array(), message);
    }

    /** A MsgApp with a million entries, each without any field. */
    static byte[] emptyEntries() {
        return join(message(MessageType.MsgApp).build().toByteArray(), repeat(EMPTY_ENTRY, MILLION));
    }

    /** The same as a frame of the msgapp stream: a type, the number of entries, their lengths, and the commit index. */
    static byte[] emptyAppends() {
        return ByteBuffer.allocate(1 + (MILLION + 2) * Long.BYTES)
                .put(APP_ENTRIES)
                .putLong(MILLION)
                .array();
    }

    /** A frame of the message stream. Each field has another number, so that each takes an object of its own. */
    static byte[] unknownFields() {
        UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder();
        for (int i = 0; i < MILLION; i++) {
            fields.mergeVarintField(FIRST_UNKNOWN + i, 1);
        }
        return frame(message(MessageType.MsgHeartbeat)
                .setUnknownFields(fields.build())
                .build()
                .toByteArray());
    }

    /** A message, and a database of one byte. */
    static byte[] snapshot() {
        Message.Builder message = message(MessageType.MsgSnap);
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(1);
        return join(frame(message.build().toByteArray()), new byte[1]);
    }

    static byte[] heartbeats() {
        return chunk(new byte[HEARTBEATS]);
    }

    static byte[] smallChunks() {
        return repeat(ONE_BYTE, HEARTBEATS);
    }
}
