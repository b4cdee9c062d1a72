package dev.rafthttp.internal.codec;

import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Message;

/**
 * Decodes the message stream, which is a sequence of {@code u64 length, Message} frames. Corresponds to etcd's {@code
 * messageDecoder}.
 */
public final class MessageDecoder extends AbstractFrameDecoder {
    private static final int NO_LENGTH = -1;

    private final Message.Builder builder = Message.newBuilder();
    private int length = NO_LENGTH;

    public MessageDecoder(FrameLimits limits) {
        super(limits);
    }

    @Override
    public boolean isAtFrameBoundary() {
        return length == NO_LENGTH && !isWithinAtom();
    }

    @Override
    boolean step(FrameSink out) {
        if (length == NO_LENGTH) {
            if (!hasLong()) {
                return false;
            }
            length = checkedLength("message", takeLong(), 0);
        }
        if (!merge(length, builder, false, out)) {
            return false;
        }
        Message message = MessageSize.compact(builder.buildPartial(), length);
        builder.clear();
        int frameBytes = Long.BYTES + length;
        length = NO_LENGTH;
        if (MessageEncoder.isLinkHeartbeat(message) && !isInGroup()) {
            emitLinkHeartbeat(out);
            return true;
        }
        return emit(message, frameBytes, out);
    }
}
