package dev.rafthttp.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.MemberId;
import dev.rafthttp.bench.link.Link;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.SplittableRandom;

/** Makes the MsgApp that a leader would send, one after the other. Each entry has the time at which it was made. */
public final class MsgApps {
    /** Random data repeats after so many bytes, far beyond a compressor's window. To draw each entry would take longer than to send it. */
    private static final int RANDOM_BYTES = 16 << 20;

    private final long to;
    private final int entries;
    private final int dataBytes;

    /** Empty if the entries are filled with zeros. */
    private final byte[] random;

    private long index;

    /** @param dataBytes of each entry, 8 or more */
    public MsgApps(MemberId to, int entries, int dataBytes) {
        this(to, entries, dataBytes, false);
    }

    /** @param isRandom whether the entries cannot be compressed */
    public MsgApps(MemberId to, int entries, int dataBytes, boolean isRandom) {
        random = new byte[isRandom ? RANDOM_BYTES + dataBytes : 0];
        new SplittableRandom(1).nextBytes(random);
        this.to = to.value();
        this.entries = entries;
        this.dataBytes = dataBytes;
    }

    public Message next(long nanos) {
        Message.Builder message = Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(Link.SENDER.value())
                .setTo(to)
                .setTerm(1)
                .setLogTerm(1)
                .setIndex(index)
                .setCommit(index);
        for (int i = 0; i < entries; i++) {
            message.addEntries(Entry.newBuilder().setTerm(1).setIndex(++index).setData(stamped(data(), nanos)));
        }
        return message.build();
    }

    private byte[] data() {
        if (random.length == 0) {
            return new byte[dataBytes];
        }
        int from = (int) (index * dataBytes % RANDOM_BYTES);
        return Arrays.copyOfRange(random, from, from + dataBytes);
    }

    /** A heartbeat with the time at which it was made. */
    public static Message heartbeat(long nanos) {
        return Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(Link.SENDER.value())
                .setTo(Link.RECEIVER.value())
                .setTerm(1)
                .setContext(stamped(new byte[Long.BYTES], nanos))
                .build();
    }

    private static ByteString stamped(byte[] data, long nanos) {
        ByteBuffer.wrap(data).order(ByteOrder.LITTLE_ENDIAN).putLong(nanos);
        return UnsafeByteOperations.unsafeWrap(data);
    }

    /** The time at which one of these methods made a message. */
    static long nanosOf(Message message) {
        ByteString data = message.getEntriesCount() == 0
                ? message.getContext()
                : message.getEntries(0).getData();
        return data.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).getLong();
    }
}
