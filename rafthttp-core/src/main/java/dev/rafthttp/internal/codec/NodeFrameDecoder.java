package dev.rafthttp.internal.codec;

import dev.rafthttp.CorruptFrameException;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;

/** Reads {@link NodeFrames}. A frame with a header goes to the sink as an envelope, any other as on the message stream. */
public final class NodeFrameDecoder extends AbstractFrameDecoder {
    private enum Next {
        MARKER_OR_LENGTH,
        GROUP,
        MEMBER,
        LENGTH,
        MESSAGE
    }

    private final Message.Builder builder = Message.newBuilder();
    private Next next = Next.MARKER_OR_LENGTH;
    private long frameStart;
    private boolean hasHeader;
    private long group;
    private long member;
    private int length;

    /** @param budget charged with the memory that decoding takes */
    public NodeFrameDecoder(FrameLimits limits, MemoryBudget budget) {
        super(limits, budget);
    }

    @Override
    public boolean isAtFrameBoundary() {
        return next == Next.MARKER_OR_LENGTH && !isWithinAtom();
    }

    @Override
    boolean step(FrameSink out) {
        while (next != Next.MESSAGE) {
            if (!hasLong()) {
                return false;
            }
            next = take(takeLong());
        }
        if (!merge(length, builder, false)) {
            return false;
        }
        Message message = DecodedSize.compact(builder.buildPartial(), length);
        builder.clear();
        next = Next.MARKER_OR_LENGTH;
        int frameBytes = (int) (offset() - frameStart);
        if (hasHeader) {
            return give(envelope(message), frameBytes, out);
        }
        if (MessageEncoder.isLinkHeartbeat(message)) {
            giveLinkHeartbeat(out);
            return true;
        }
        return give(message, frameBytes, out);
    }

    private Next take(long number) {
        if (next == Next.GROUP) {
            group = number;
            return Next.MEMBER;
        }
        if (next == Next.MEMBER) {
            member = number;
            return Next.LENGTH;
        }
        if (next == Next.MARKER_OR_LENGTH) {
            frameStart = offset() - Long.BYTES;
            hasHeader = number == NodeFrames.MARKER;
            if (hasHeader) {
                return Next.GROUP;
            }
        }
        length = checkedLength("message", number, 0);
        return Next.MESSAGE;
    }

    private Envelope envelope(Message message) {
        long peer = NodeFrames.addressee(group, member, message);
        if (peer == 0) {
            throw new CorruptFrameException(
                    frameStart, "the message is addressed to nobody: expected a member, or a to that is a member's ID");
        }
        return new Envelope(new MemberId(peer), group, message);
    }
}
