package dev.rafthttp.nemesis.trace;

import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.nemesis.faults.FaultAction;
import dev.rafthttp.nemesis.trace.TraceRecord.Repeated;
import dev.rafthttp.nemesis.trace.TraceRecord.Sent;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.SafetyChecker;
import java.util.Comparator;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a diagram retains of a message. Its size does not depend on the message's.
 *
 * @param sequence orders the messages of one millisecond
 * @param from the sending member
 * @param isRepeat whether the nemesis has delivered an earlier message, which its sender has not sent again
 * @param fromReplica the sender as the safety checker knows it, which differs from the member only in a group
 */
record Arrow(
        long epochMillis,
        long sequence,
        long group,
        long from,
        long to,
        long fromReplica,
        long toReplica,
        String type,
        long term,
        long index,
        int entries,
        long commit,
        boolean isRejection,
        boolean isUnchecked,
        boolean isFromLeader,
        boolean isRepeat,
        @Nullable FaultAction fault) {

    static final Comparator<Arrow> BY_TIME =
            Comparator.comparingLong(Arrow::epochMillis).thenComparingLong(Arrow::sequence);

    private static final Map<String, FaultAction> FAULTS =
            Stream.of(FaultAction.values()).collect(Collectors.toMap(FaultAction::label, action -> action));

    static Arrow of(Sent sent, long sequence) {
        return of(
                sent.epochMillis(),
                sequence,
                sent.routed(),
                false,
                sent.fault().map(FAULTS::get).orElse(null));
    }

    static Arrow of(Repeated repeated, long sequence) {
        return of(repeated.epochMillis(), sequence, repeated.routed(), true, null);
    }

    private static Arrow of(
            long epochMillis, long sequence, RoutedMessage routed, boolean isRepeat, @Nullable FaultAction fault) {
        Message message = routed.message();
        long index = message.getType() == MessageType.MsgSnap
                ? message.getSnapshot().getMetadata().getIndex()
                : message.getIndex();
        return new Arrow(
                epochMillis,
                sequence,
                routed.group(),
                routed.from(),
                routed.to(),
                message.getFrom(),
                message.getTo(),
                LogText.type(message),
                message.getTerm(),
                index,
                message.getEntriesCount(),
                message.getCommit(),
                message.getReject(),
                SafetyChecker.isUnchecked(message),
                !isRepeat && Leaders.isFromLeader(message),
                isRepeat,
                fault);
    }

    boolean isVote() {
        return type.equals("MsgVoteResp") && !isRejection;
    }

    boolean isDropped() {
        return fault == FaultAction.DROP || fault == FaultAction.CUT;
    }

    /** Returns whether the message contains an entry, or names it as the predecessor of its entries. */
    boolean mentions(long entry) {
        return index <= entry && entry <= index + entries;
    }

    /** Describes the fields that matter for the message's type. */
    String details() {
        String position = Long.toUnsignedString(index);
        String committed = ", commit " + Long.toUnsignedString(commit);
        String fields = switch (type) {
            case "MsgApp" -> ", " + entryRange() + committed;
            case "MsgHeartbeat" -> committed;
            case "MsgVote", "MsgPreVote" -> ", last entry " + position;
            case "MsgVoteResp", "MsgPreVoteResp" -> isRejection ? "" : ", granted";
            default -> index == 0 ? "" : ", index " + position;
        };
        return "term " + Long.toUnsignedString(term) + fields + (isRejection ? ", rejected" : "");
    }

    private String entryRange() {
        String last = Long.toUnsignedString(index + entries);
        return switch (entries) {
            case 0 -> "no entries after " + last;
            case 1 -> "entry " + last;
            default -> "entries " + Long.toUnsignedString(index + 1) + "–" + last;
        };
    }
}
