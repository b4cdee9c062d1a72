package dev.rafthttp.sidecar.session;

import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Merges a node's consecutive MsgApp messages to one member and group, and likewise its MsgAppResp messages. For Raft,
 * a merged message has the effect of its parts, or of some of them if the others had been lost. See ADR 20.
 *
 * <p>At most one message per member and group is pending. Any other message to them passes it on first, so their order
 * never changes. Not thread-safe.
 */
final class Merger {
    /** Larger messages cost little per byte to send, and a lost one costs more to resend. */
    static final int MAX_BYTES = 64 << 10;

    private final LongToIntFunction limits;
    private final Consumer<MessageType> onMerged;
    private final Consumer<RoutedMessage> next;
    private final Map<Route, Pending> pending = new LinkedHashMap<>();
    private boolean hasMergedEntries;

    private record Route(long member, long group) {}

    /**
     * @param limits returns a member's message size limit in bytes, or 0 if it is unknown
     * @param onMerged called for each message that is merged with an earlier one
     * @param next receives the resulting messages
     */
    Merger(LongToIntFunction limits, Consumer<MessageType> onMerged, Consumer<RoutedMessage> next) {
        this.limits = limits;
        this.onMerged = onMerged;
        this.next = next;
    }

    /** Merges a valid message with the pending one, keeps it until {@link #flush}, or passes it on. */
    void add(RoutedMessage routed) {
        Message message = routed.message();
        Route route = new Route(routed.to(), routed.group());
        Pending previous = pending.get(route);
        if (previous != null && isMergeable(message) && previous.merge(message)) {
            onMerged.accept(message.getType());
            return;
        }
        if (previous != null) {
            pending.remove(route);
            next.accept(previous.build());
        }
        if (isMergeable(message)) {
            pending.put(route, new Pending(routed));
        } else {
            next.accept(routed);
        }
    }

    /** Passes on all pending messages. */
    void flush() {
        try {
            pending.values().forEach(each -> next.accept(each.build()));
        } finally {
            pending.clear();
        }
    }

    /**
     * Returns whether two messages with entries were merged since the last call. That requires several proposals in
     * flight, or a follower that is catching up.
     */
    boolean getAndClearMergedEntries() {
        boolean result = hasMergedEntries;
        hasMergedEntries = false;
        return result;
    }

    private static boolean isMergeable(Message m) {
        return (m.getType() == MessageType.MsgApp || m.getType() == MessageType.MsgAppResp)
                && !m.getReject()
                && m.getContext().isEmpty()
                && m.getSerializedSize() < MAX_BYTES;
    }

    /** Compares all fields that {@link #isMergeable} and the rules for the two types do not mention. */
    private static boolean haveSameOtherFields(Message a, Message b) {
        return a.getType() == b.getType()
                && a.getTerm() == b.getTerm()
                && a.getFrom() == b.getFrom()
                && a.getTo() == b.getTo()
                && a.getRejectHint() == b.getRejectHint()
                && a.getVote() == b.getVote()
                && a.getSnapshot().equals(b.getSnapshot())
                && a.getResponsesList().equals(b.getResponsesList())
                && a.getUnknownFields().equals(b.getUnknownFields());
    }

    private final class Pending {
        private final RoutedMessage first;

        /** The last message that was merged, or else the first. */
        private Message last;

        /** The merged MsgApp; null until there is a second one. */
        private Message.@Nullable Builder append;

        // The sums of the parts, which exceed the sizes of the merged message.
        private long encodedBytes;
        private long heapBytes;

        Pending(RoutedMessage first) {
            this.first = first;
            this.last = first.message();
        }

        boolean merge(Message m) {
            boolean isMerged =
                    haveSameOtherFields(last, m) && (m.getType() == MessageType.MsgApp ? append(m) : supersedes(m));
            if (isMerged) {
                last = m;
            }
            return isMerged;
        }

        /** raft-rs also reports the follower's commit index in a MsgAppResp. */
        private boolean supersedes(Message response) {
            return Long.compareUnsigned(response.getIndex(), last.getIndex()) >= 0
                    && Long.compareUnsigned(response.getCommit(), last.getCommit()) >= 0
                    && response.getLogTerm() == last.getLogTerm()
                    && response.getEntriesList().equals(last.getEntriesList());
        }

        private boolean append(Message m) {
            if (!continues(m)) {
                return false;
            }
            if (append == null) {
                encodedBytes = last.getSerializedSize();
                heapBytes = MessageSize.heapBytes(last);
            }
            long encoded = encodedBytes + m.getSerializedSize();
            long heap = heapBytes + MessageSize.heapBytes(m);
            int limit = Math.min(MAX_BYTES, limits.applyAsInt(first.to()));
            if (encoded > limit || heap > MessageSize.maxHeapBytes(limit)) {
                return false;
            }
            encodedBytes = encoded;
            heapBytes = heap;
            if (append == null) {
                append = last.toBuilder();
            }
            hasMergedEntries |= append.getEntriesCount() > 0 && m.getEntriesCount() > 0;
            append.addAllEntries(m.getEntriesList());
            if (Long.compareUnsigned(m.getCommit(), append.getCommit()) > 0) {
                append.setCommit(m.getCommit());
            }
            return true;
        }

        private boolean continues(Message m) {
            if (last.getEntriesCount() == 0) {
                return m.getIndex() == last.getIndex() && m.getLogTerm() == last.getLogTerm();
            }
            Entry end = last.getEntries(last.getEntriesCount() - 1);
            return m.getIndex() == end.getIndex() && m.getLogTerm() == end.getTerm();
        }

        RoutedMessage build() {
            return new RoutedMessage(first.group(), first.from(), first.to(), append == null ? last : append.build());
        }
    }
}
