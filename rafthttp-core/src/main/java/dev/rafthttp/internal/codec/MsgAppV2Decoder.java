package dev.rafthttp.internal.codec;

import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.List;

/**
 * Decodes the msgappv2 stream and reconstructs MsgApp messages from AppEntries frames. Corresponds to etcd's {@code
 * msgAppV2Decoder}. See {@link MsgAppV2Encoder} for the format.
 */
public final class MsgAppV2Decoder extends AbstractFrameDecoder {
    /** The entry list is discarded instead of reused once it has grown beyond this size. */
    private static final int MAX_REUSED_ENTRIES = 1 << 14;

    private final AppendState own;

    private final Message.Builder message = Message.newBuilder();
    private final EntryReader entryReader = new EntryReader();

    /** Fallback for entries that are split across reads or that {@link EntryReader} does not support. */
    private final Entry.Builder entry = Entry.newBuilder();

    private List<Entry> entries = new ArrayList<>();
    private Expected expected = Expected.TYPE;
    private int length;

    // State of the current AppEntries frame.
    private long entryCount;
    private long entryBytes;

    /** The part of the frame that the decoder expects next. */
    private enum Expected {
        TYPE,
        ENTRY_COUNT,
        ENTRY_LENGTH,
        ENTRY,
        COMMIT,
        MESSAGE_LENGTH,
        MESSAGE
    }

    /**
     * @param local the reader's member ID
     * @param remote the writer's member ID
     */
    public MsgAppV2Decoder(long local, long remote, FrameLimits limits) {
        super(limits);
        this.own = new AppendState(remote, local);
    }

    @Override
    public boolean isAtFrameBoundary() {
        return expected == Expected.TYPE;
    }

    @Override
    boolean step(FrameSink out) {
        return switch (expected) {
            case TYPE -> type(out);
            case ENTRY_COUNT -> entryCount();
            case ENTRY_LENGTH -> entries(out);
            case ENTRY -> entry(out);
            case COMMIT -> commit(out);
            case MESSAGE_LENGTH -> messageLength();
            case MESSAGE -> message(out);
        };
    }

    private boolean type(FrameSink out) {
        int type = nextByte();
        switch (type) {
            case -1 -> {
                return false;
            }
            case MsgAppV2Frame.LINK_HEARTBEAT -> out.linkHeartbeat();
            case MsgAppV2Frame.APP_ENTRIES -> expected = Expected.ENTRY_COUNT;
            case MsgAppV2Frame.MSG_APP -> expected = Expected.MESSAGE_LENGTH;
            default -> throw new CorruptFrameException(offset() - 1, "unknown frame type " + type);
        }
        return true;
    }

    private boolean entryCount() {
        if (!hasLong()) {
            return false;
        }
        entryCount = checkedCount("entries", takeLong(), Long.BYTES, MessageSize.ENTRY_BYTES);
        entryBytes = 0;
        expectEntryOrCommit();
        return true;
    }

    /** Fast path: reads consecutive complete, canonically encoded entries in a single step. */
    private boolean entries(FrameSink out) {
        while (expected == Expected.ENTRY_LENGTH) {
            if (!hasLong()) {
                return false;
            }
            length = checkedLength("entry", takeLong(), entryCount * Long.BYTES + entryBytes);
            entryBytes += length;
            Entry next = entryInPlace(length, entryReader, out);
            if (next == null) {
                expected = Expected.ENTRY;
            } else {

                add(next);
            }
        }
        return true;
    }

    private boolean entry(FrameSink out) {
        if (!merge(length, entry, true, out)) {
            return false;
        }
        add(MessageSize.compact(entry.buildPartial(), length));
        entry.clear();
        return true;
    }

    private void add(Entry next) {
        entries.add(next);
        expectEntryOrCommit();
    }

    private void expectEntryOrCommit() {
        expected = entries.size() < entryCount ? Expected.ENTRY_LENGTH : Expected.COMMIT;
    }

    private boolean commit(FrameSink out) {
        if (!hasLong()) {
            return false;
        }
        AppendState state = stateOr(own);
        // Add all entries at once, so that the list is allocated at its exact size.
        message.setType(MessageType.MsgApp)
                .setFrom(state.from)
                .setTo(state.to)
                .setTerm(state.term)
                .setLogTerm(state.term)
                .setIndex(state.index)
                .addAllEntries(entries)
                .setCommit(takeLong());
        clearEntries();
        state.index += entryCount;
        return deliver(out, message.buildPartial(), 1 + Long.BYTES + entryCount * Long.BYTES + entryBytes + Long.BYTES);
    }

    private void clearEntries() {
        if (entries.size() > MAX_REUSED_ENTRIES) {
            entries = new ArrayList<>();
        } else {
            entries.clear();
        }
    }

    private boolean messageLength() {
        if (!hasLong()) {
            return false;
        }
        length = checkedLength("message", takeLong(), 0);
        expected = Expected.MESSAGE;
        return true;
    }

    private boolean message(FrameSink out) {
        if (!merge(length, message, false, out)) {
            return false;
        }
        Message decoded = MessageSize.compact(message.buildPartial(), length);
        stateOr(own).follow(decoded);
        return deliver(out, decoded, 1L + Long.BYTES + length);
    }

    private boolean deliver(FrameSink out, Message decoded, long bytes) {
        message.clear();
        expected = Expected.TYPE;
        return emit(decoded, (int) Math.min(Integer.MAX_VALUE, bytes), out);
    }
}
