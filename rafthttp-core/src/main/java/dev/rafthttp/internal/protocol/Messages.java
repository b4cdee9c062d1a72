package dev.rafthttp.internal.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.raftpb.Message;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Validates, measures and parses Raft messages in the same way as the transport. Intended for programs that receive
 * messages from other sources. Limiting only the encoded length does not protect the heap, because a two-byte entry is
 * decoded into a 60-byte object. Thread-safe.
 */
public final class Messages {
    private Messages() {}

    /**
     * Validates an outbound message with the rules that the receiving peer will apply. The type must not be local to
     * Raft. For an ungrouped message, {@code from} must be the sender unless Raft forwards that type. Unknown types are
     * allowed.
     *
     * @param group the message's group, or {@link Envelope#NO_GROUP}
     * @param isRemoved tests whether a member has been removed from the cluster
     * @return the reason for rejection, or null if the message is valid
     */
    public static @Nullable DropReason validate(
            Message message, long group, MemberId sender, Predicate<MemberId> isRemoved) {
        MessageRules rules = new MessageRules(sender, isRemoved, true);
        return group == Envelope.NO_GROUP ? rules.checkSent(message) : rules.checkSentInGroup(message);
    }

    /**
     * Parses a message like {@link #parse(ByteString)}, after reserving the heap for it and for {@code encoded}.
     *
     * @throws FrameTooLargeException if the message's {@linkplain MessageSize size} would exceed {@code maxSize}
     * @throws MemoryLimitException if the quota is exhausted
     */
    public static Message parse(ByteString encoded, int maxSize, Quota.Charge charge)
            throws InvalidProtocolBufferException {
        long limit = MessageSize.maxHeapBytes(maxSize);
        charge.reserve(MessageSize.heapBytesToParse(Message.getDescriptor(), encoded, 0, limit));
        return parse(encoded);
    }

    /**
     * Parses a message without copying its entry data, which aliases {@code encoded}.
     *
     * @throws InvalidProtocolBufferException if the message is malformed
     */
    public static Message parse(ByteString encoded) throws InvalidProtocolBufferException {
        CodedInputStream in = encoded.newCodedInput();
        in.enableAliasing(true);
        Message message = Message.parser().parsePartialFrom(in);
        // The parser stops silently at a stray end-group tag, so check for one explicitly.
        in.checkLastTagWas(0);
        return MessageSize.compact(message, encoded.size());
    }
}
