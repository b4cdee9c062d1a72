package dev.rafthttp.conformance.wire;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Decodes the messages of one stream, restoring the fields that AppEntries frames omit. Not thread-safe. */
public final class FrameReader {
    private static final byte[] LINK_HEARTBEAT = new byte[0];

    private final DataInputStream in;
    private final StreamKind kind;
    private final long from;
    private final long to;
    private long term;
    private long index;

    /**
     * @param in the stream body
     * @param from the writer's member ID
     * @param to the reader's member ID
     */
    public FrameReader(InputStream in, StreamKind kind, long from, long to) {
        this.in = new DataInputStream(in);
        this.kind = kind;
        this.from = from;
        this.to = to;
    }

    /** Returns the next message, or an empty array for a link heartbeat. Throws at end of stream. */
    public byte[] next() throws IOException {
        if (kind == StreamKind.MESSAGE) {
            byte[] message = sized();
            return isLinkHeartbeat(Message.parseFrom(message)) ? LINK_HEARTBEAT : message;
        }
        int type = in.readUnsignedByte();
        return switch (type) {
            case Frames.HEARTBEAT -> LINK_HEARTBEAT;
            case Frames.APP_ENTRIES -> appEntries();
            case Frames.MSG_APP -> msgApp();
            default -> throw new IOException("unknown msgappv2 frame type " + type);
        };
    }

    private static boolean isLinkHeartbeat(Message message) {
        return message.getType() == MessageType.MsgHeartbeat && message.getFrom() == 0 && message.getTo() == 0;
    }

    private byte[] appEntries() throws IOException {
        RaftMessage message = RaftMessage.of(MessageType.MsgApp, from, to)
                .term(term)
                .logTerm(term)
                .index(index);
        long count = in.readLong();
        for (long i = 0; i < count; i++) {
            message.entry(sized());
        }
        index += count;
        return message.commit(in.readLong()).bytes();
    }

    private byte[] msgApp() throws IOException {
        byte[] message = sized();
        Message parsed = Message.parseFrom(message);
        int count = parsed.getEntriesCount();
        term = parsed.getTerm();
        index = count == 0 ? parsed.getIndex() : parsed.getEntries(count - 1).getIndex();
        return message;
    }

    private byte[] sized() throws IOException {
        long length = in.readLong();
        byte[] bytes = in.readNBytes(Math.toIntExact(length));
        if (bytes.length < length) {
            throw new IOException("stream ended in the middle of a " + length + "-byte frame");
        }
        return bytes;
    }
}
