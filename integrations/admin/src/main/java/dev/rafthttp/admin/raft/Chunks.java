package dev.rafthttp.admin.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.raftpb.Message;
import java.util.List;

/** Tells which part of its snapshot a MsgSnap carries, so that a part that is sent again counts once. */
final class Chunks {
    /** The message is in a format whose parts cannot be told apart. */
    static final int UNKNOWN = -1;

    /** The message only announces the snapshot. */
    static final int OFFER = 0;

    private static final int FIRST = 1;

    /** Bounds the set of a snapshot's parts to 8 KiB. */
    private static final int MAX_INDEX = 1 << 16;

    /** Parsing takes many times the size, which no budget covers. */
    private static final int MAX_CONTEXT_BYTES = 16 << 10;

    // WIRE: MessageContext.offer and SnapshotOffer.chunk_index in microraft.proto. The rest of the context changes.
    private static final int OFFER_FIELD = 3;
    private static final int CHUNK_INDEX_FIELD = 3;

    private Chunks() {}

    /** Returns {@link #UNKNOWN}, {@link #OFFER}, or a positive number for each part that has data. */
    static int partOf(Message snapshot) {
        if (snapshot.getContext().isEmpty()) {
            // WIRE: etcd's Raft and its ports state the membership, and send the whole snapshot at once.
            return snapshot.getSnapshot().getMetadata().getConfState().getVotersCount() > 0 ? FIRST : UNKNOWN;
        }
        if (snapshot.getContext().size() > MAX_CONTEXT_BYTES) {
            return UNKNOWN;
        }
        try {
            List<ByteString> offers = field(snapshot.getContext(), OFFER_FIELD).getLengthDelimitedList();
            if (offers.isEmpty()) {
                return UNKNOWN;
            }
            List<Long> indexes = field(offers.get(0), CHUNK_INDEX_FIELD).getVarintList();
            if (indexes.isEmpty()) {
                return snapshot.getSnapshot().getData().isEmpty() ? OFFER : UNKNOWN;
            }
            long index = indexes.get(0);
            return index >= 0 && index < MAX_INDEX ? FIRST + (int) index : UNKNOWN;
        } catch (InvalidProtocolBufferException anotherFormat) {
            return UNKNOWN;
        }
    }

    private static UnknownFieldSet.Field field(ByteString message, int number) throws InvalidProtocolBufferException {
        return UnknownFieldSet.parseFrom(message).getField(number);
    }
}
