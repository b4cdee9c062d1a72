package dev.rafthttp.microraft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rafthttp.microraft.proto.MessageContext;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * Keeps MicroRaft's two sequence numbers out of a leader's steady appends, because msgappv2's compact frame cannot
 * carry a context. A follower only copies the numbers into its response. Serves one node. Thread-safe.
 *
 * <ul>
 *   <li>The <em>flow control number</em> allows the leader to send its next append. It is remembered here, and restored
 *       in the response.
 *   <li>The <em>query number</em> proves that the follower has responded since a round of linearizable reads began. It is omitted
 *       only after that follower has acknowledged it in this term, and is never restored.
 * </ul>
 */
final class SequenceNumbers {
    /** Marks a heartbeat without a flow control number, so that its response cannot pass for an append's. */
    private static final long NO_NUMBER = -1;

    @GuardedBy("this") private long term;

    /** The highest query number that each follower has acknowledged in this term. */
    @GuardedBy("this") private final Map<Long, Long> acknowledgedQueries = new HashMap<>();

    /** The append that each follower has yet to respond to. MicroRaft has one in flight. */
    @GuardedBy("this") private final Map<Long, Append> unanswered = new HashMap<>();

    private record Append(long previousIndex, long lastIndex, long flowControlNumber, boolean hasContext) {
        boolean isAnsweredBy(Message response, MessageContext context) {
            if (hasContext || !response.getContext().isEmpty()) {
                return context.getFlowControlSequenceNumber() == flowControlNumber;
            }
            // A follower whose log is full accepts only the first entries.
            return response.getReject()
                    ? response.getRejectHint() == previousIndex + 1
                    : response.getIndex() > previousIndex && response.getIndex() <= lastIndex;
        }
    }

    /** Returns an append or a heartbeat as it is to be sent. */
    synchronized Message omitFrom(Message request) throws IOException {
        if (request.getTerm() != term) {
            term = request.getTerm();
            acknowledgedQueries.clear();
            unanswered.clear();
        }
        MessageContext context = MessageContext.parseFrom(request.getContext());
        long flowControlNumber = context.getFlowControlSequenceNumber();
        if (request.getType() == MessageType.MsgHeartbeat) {
            return flowControlNumber == 0 ? withFlowControlNumber(request, context, NO_NUMBER) : request;
        }
        long follower = request.getTo();
        // A retry keeps its numbers, because a late response to an earlier attempt would match it too.
        boolean keepsContext = unanswered.containsKey(follower)
                || context.getQuerySequenceNumber() > acknowledgedQueries.getOrDefault(follower, 0L);
        long lastIndex = request.getIndex() + request.getEntriesCount();
        unanswered.put(follower, new Append(request.getIndex(), lastIndex, flowControlNumber, keepsContext));
        return keepsContext
                ? request
                : request.toBuilder().setContext(ByteString.EMPTY).build();
    }

    /**
     * Returns a MsgAppResp as the leader is to receive it.
     *
     * @throws IOException if the context is corrupt
     */
    synchronized Message restoreIn(Message response) throws IOException {
        if (response.getTerm() != term) {
            return response;
        }
        long follower = response.getFrom();
        MessageContext context = MessageContext.parseFrom(response.getContext());
        if (context.getQuerySequenceNumber() > 0) {
            acknowledgedQueries.merge(follower, context.getQuerySequenceNumber(), Math::max);
        }
        Append append = unanswered.get(follower);
        if (append == null || !append.isAnsweredBy(response, context)) {
            return response;
        }
        unanswered.remove(follower);
        return withFlowControlNumber(response, context, append.flowControlNumber);
    }

    private static Message withFlowControlNumber(Message message, MessageContext context, long number) {
        return message.toBuilder()
                .setContext(context.toBuilder()
                        .setFlowControlSequenceNumber(number)
                        .build()
                        .toByteString())
                .build();
    }
}
