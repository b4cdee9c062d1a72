package dev.rafthttp.internal.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.raftpb.Message;

/**
 * Parses Raft messages that do not arrive on a stream. Limiting only the encoded length does not protect the heap,
 * because a two-byte entry is decoded into a 60-byte object. Thread-safe.
 */
public final class Messages {
    private Messages() {}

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
