package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.ConfState;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;

/**
 * Encodes the msgappv2 stream, like etcd's {@code msgAppV2Encoder}. While a leader replicates steadily, the framing
 * overhead is 17 bytes per message plus 8 bytes per entry.
 *
 * <table>
 * <caption>Frames; integers are big-endian u64</caption>
 * <tr><td>link heartbeat</td><td>{@code 00}</td></tr>
 * <tr><td>AppEntries</td><td>{@code 01}, number of entries, then per entry: length, Entry; then commit index</td></tr>
 * <tr><td>MsgApp</td><td>{@code 02}, length, Message</td></tr>
 * </table>
 *
 * <p>Both ends remember the term and index after the last frame, so AppEntries does not repeat them. AppEntries cannot
 * carry every message field, and etcd silently drops the fields that it cannot carry. This encoder uses AppEntries only
 * if the decoder will restore an equal message.
 */
public final class MsgAppV2Encoder implements FrameEncoder {
    private final AppendState own;
    private final int maxFrameBytes;
    private int compactFrames;

    /**
     * @param local the writer's member ID
     * @param remote the reader's member ID
     * @param limits the reader's frame size limit
     */
    public MsgAppV2Encoder(long local, long remote, FrameLimits limits) {
        this.own = new AppendState(local, remote);
        this.maxFrameBytes = limits.maxFrameBytes();
    }

    @Override
    public void encode(Message message, FrameBuffer out) {
        encode(message, own, out);
    }

    /** Encodes a message relative to {@code state}, and updates the state. */
    void encode(Message message, AppendState state, FrameBuffer out) {
        if (continues(state, message) && isCarriedByAppEntries(message) && fitsAppEntries(message)) {
            encodeAppEntries(message, out);
            state.index += message.getEntriesCount();
            compactFrames++;
        } else {
            encodeMsgApp(message, out);
            state.follow(message);
        }
    }

    /** Returns the number of AppEntries frames that were encoded since the last call. */
    public int takeCompactFrames() {
        int count = compactFrames;
        compactFrames = 0;
        return count;
    }

    @Override
    public void encodeLinkHeartbeat(FrameBuffer out) {
        out.putByte(MsgAppV2Frame.LINK_HEARTBEAT);
    }

    private static void encodeAppEntries(Message message, FrameBuffer out) {
        out.putByte(MsgAppV2Frame.APP_ENTRIES);
        out.putLong(message.getEntriesCount());
        out.putEntries(message, FrameBuffer.EntryPrefix.LENGTH);
        out.putLong(message.getCommit());
    }

    private static void encodeMsgApp(Message message, FrameBuffer out) {
        int size = message.getSerializedSize();
        out.putByte(MsgAppV2Frame.MSG_APP);
        out.putLong(size);
        out.putMessage(message, size);
    }

    private static boolean continues(AppendState state, Message message) {
        return message.getIndex() == state.index
                && message.getLogTerm() == state.term
                && message.getTerm() == state.term
                && message.getFrom() == state.from
                && message.getTo() == state.to;
    }

    private static boolean isCarriedByAppEntries(Message message) {
        return message.getType() == MessageType.MsgApp
                && !message.getReject()
                && message.getRejectHint() == 0
                && message.getVote() == 0
                && message.getContext().isEmpty()
                && hasNoParts(message);
    }

    /** Returns whether a message has no responses, snapshot or unknown fields. */
    static boolean hasNoParts(Message message) {
        return message.getResponsesCount() == 0
                && message.getUnknownFields().getSerializedSize() == 0
                && (!message.hasSnapshot() || isEmpty(message.getSnapshot()));
    }

    /**
     * Returns whether the AppEntries frame is guaranteed to fit within the size limit. The frame can be larger than the
     * message, because it uses 8 bytes per entry length where protobuf uses 2 to 6.
     */
    private boolean fitsAppEntries(Message message) {
        long atMost = message.getSerializedSize() + (long) Long.BYTES * message.getEntriesCount();
        return atMost <= maxFrameBytes;
    }

    // WIRE: etcd up to 3.5 includes an empty snapshot in every message, which is equivalent to no snapshot.

    private static boolean isEmpty(Snapshot snapshot) {
        return snapshot.getData().isEmpty()
                && snapshot.getUnknownFields().getSerializedSize() == 0
                && isEmpty(snapshot.getMetadata());
    }

    private static boolean isEmpty(SnapshotMetadata metadata) {
        return metadata.getIndex() == 0
                && metadata.getTerm() == 0
                && metadata.getUnknownFields().getSerializedSize() == 0
                && isEmpty(metadata.getConfState());
    }

    private static boolean isEmpty(ConfState state) {
        return state.getVotersCount() == 0
                && state.getLearnersCount() == 0
                && state.getVotersOutgoingCount() == 0
                && state.getLearnersNextCount() == 0
                && !state.getAutoLeave()
                && state.getUnknownFields().getSerializedSize() == 0;
    }
}
