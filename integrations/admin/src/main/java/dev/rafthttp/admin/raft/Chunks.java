package dev.rafthttp.admin.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.raftpb.Message;
import java.util.List;

/** Recognizes the messages that request and carry the parts of a snapshot. */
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

    // WIRE: the tags of MessageContext's two sequence numbers, and of chunk_request, which follows them.
    private static final byte QUERY_TAG = 1 << 3;
    private static final byte FLOW_CONTROL_TAG = 2 << 3;
    private static final byte CHUNK_REQUEST_TAG = 4 << 3 | 2;

    private Chunks() {}

    /**
     * Returns whether a MsgAppResp requests a chunk. Its index is then that of the snapshot, which the sender does not
     * have yet. Reads the bytes directly, because a parser would be allocated for every response.
     */
    static boolean isRequest(Message response) {
        ByteString context = response.getContext();
        boolean isInNumber = false;
        for (int at = 0; at < context.size(); at++) {
            byte next = context.byteAt(at);
            if (isInNumber) {
                isInNumber = next < 0;
            } else if (next == QUERY_TAG || next == FLOW_CONTROL_TAG) {
                isInNumber = true;
            } else {
                return next == CHUNK_REQUEST_TAG;
            }
        }
        return false;
    }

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
