package dev.rafthttp.safety;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Checks Raft's safety properties in the messages that members send.
 *
 * <p>Each message asserts permanent facts about its sender, such as "leader of term 7". A violation is a contradiction
 * between two such facts. No rule depends on the timing, order or absence of messages, so loss, delay, duplication and
 * reordering cannot cause false positives. Memory is bounded, and evicting facts can only cause false negatives.
 *
 * <p>A message whose {@code context} ends with {@code Unchecked} is only counted. An adapter marks a message that way
 * if its Raft library has sent it under a term that it does not belong to.
 *
 * <p>Pass messages exactly as they were sent, before any modification. Thread-safe.
 */
public final class SafetyChecker {
    /** The default number of recent log entries to retain for comparison. The default requires about 16 MB. */
    public static final int DEFAULT_ENTRIES = 1_000_000;

    // WIRE: an adapter appends this to the context of a message that misstates what its sender knows.
    private static final ByteString UNCHECKED = ByteString.copyFromUtf8("Unchecked");

    private final GroupChecker.Limits singleLimits;

    // When either limit is exceeded, the least recently active groups are evicted. The size limit allows 8 KiB per
    // group, which is enough for a full log and a few terms. A group with many voters and terms can use more than ten
    // times that.
    private final int maxGroups;
    private final long maxGroupBytes;

    private final Consumer<SafetyViolation> listener;

    @GuardedBy("this") private Violations violations = new Violations();

    @GuardedBy("this") private GroupChecker single;

    /** The checker for each group, ordered from least to most recently active. */
    @GuardedBy("this") private final Map<Long, GroupChecker> groups = new LinkedHashMap<>(16, 0.75f, true);

    /** The estimated heap size of {@link #groups}. */
    @GuardedBy("this") private long groupBytes;

    @GuardedBy("this") private long messages;

    @GuardedBy("this") private long checked;

    @GuardedBy("this") private long skipped;

    /**
     * Creates a checker with an empty history.
     *
     * @param entries the minimum number of recent log entries to compare. Fewer are retained if the leader or term
     *     changes every few entries
     * @param listener called for each violation, on the thread that passed the message and without holding the lock
     */
    public SafetyChecker(int entries, Consumer<SafetyViolation> listener) {
        this(entries, Runtime.getRuntime().maxMemory(), listener);
    }

    SafetyChecker(int entries, long heapBytes, Consumer<SafetyViolation> listener) {
        if (entries <= 0) {
            throw new IllegalArgumentException("entries must be positive: " + entries);
        }
        this.singleLimits = GroupChecker.Limits.large(entries, heapBytes);
        this.maxGroups = (int) Math.min(16_384, heapBytes >> 16);
        this.maxGroupBytes = heapBytes / 8;
        this.listener = listener;
        this.single = new GroupChecker(singleLimits, violations);
    }

    /**
     * Checks an ungrouped message.
     *
     * @param timeMillis the observation time in epoch milliseconds, used only in reports
     */
    public void saw(Message message, long timeMillis) {
        saw(Envelope.NO_GROUP, message, timeMillis);
    }

    /**
     * Checks a message that belongs to a Raft group. Each group is checked independently, and the {@code from} and
     * {@code to} fields are treated as replica IDs.
     *
     * <p>The checker retains the last 256 entries and 8 terms of each group. It tracks at most one group per 64 KiB of
     * heap, and never more than 16,384 groups. The groups together use at most an eighth of the heap.
     *
     * @param group the unsigned group ID, or {@link Envelope#NO_GROUP}
     * @param timeMillis the observation time in epoch milliseconds, used only in reports
     */
    public void saw(long group, Message message, long timeMillis) {
        // Checksums dominate the cost, so compute them outside the lock.
        int[] checksums =
                EntryChecksum.of(message.getType() == MessageType.MsgApp ? message.getEntriesList() : List.of());
        List<SafetyViolation> pending;
        synchronized (this) {
            messages++;
            if (isUnchecked(message)) {
                skipped++;
            } else if (message.getFrom() != 0 && message.getTo() != 0 && message.getTerm() > 0) {
                // A message without a term, such as a forwarded proposal, reveals nothing about the sender's state.
                violations.enterGroup(group);
                if (check(group, message, checksums, Seen.of(message, timeMillis))) {
                    checked++;
                }
            }
            pending = violations.drainPending();
        }
        pending.forEach(listener);
    }

    @GuardedBy("this") private boolean check(long group, Message message, int[] checksums, Seen seen) {
        if (group == Envelope.NO_GROUP) {
            return single.check(message, checksums, seen);
        }
        GroupChecker checker = groups.get(group);
        if (checker == null) {
            checker = new GroupChecker(GroupChecker.Limits.SMALL, violations);
            groups.put(group, checker);
        } else {
            groupBytes -= checker.heapBytes();
        }
        boolean isChecked = checker.check(message, checksums, seen);
        groupBytes += checker.heapBytes();
        while (groups.size() > maxGroups || groupBytes > maxGroupBytes) {
            Iterator<GroupChecker> eldest = groups.values().iterator();
            groupBytes -= eldest.next().heapBytes();
            eldest.remove();
        }
        return isChecked;
    }

    /**
     * Records that a member may have restarted. Its earlier vote requests then count as votes only in the terms that it
     * leads, because a candidate may request votes before it has stored its own, as hashicorp/raft does. In groups,
     * this applies to the replicas that have the member's ID.
     */
    public synchronized void restarted(MemberId member) {
        single.restarted(member.value());
        for (GroupChecker checker : groups.values()) {
            groupBytes -= checker.heapBytes();
            checker.restarted(member.value());
            groupBytes += checker.heapBytes();
        }
    }

    /** Refers to a section that states an assumption, and the remedy if it does not hold. */
    static String seeGuide(String section) {
        return "see \"" + section + "\" in docs/guides/safety-checker.md";
    }

    /** Returns whether the sender has marked a message as {@linkplain SafetyChecker unchecked}. */
    public static boolean isUnchecked(Message message) {
        return message.getContext().endsWith(UNCHECKED);
    }

    /**
     * Returns the entries of a MsgApp that can be checked. They must have a term, and their indexes must continue the
     * message's index. Entries without an index are skipped.
     */
    public static List<Entry> readableEntries(Message append) {
        List<Entry> readable = new ArrayList<>();
        for (Entry entry : append.getEntriesList()) {
            if (entry.getIndex() == 0) {
                continue;
            }
            if (!GroupChecker.isReadable(entry, append.getIndex() + readable.size())) {
                break;
            }
            readable.add(entry);
        }
        return readable;
    }

    /** Returns the violations found so far. */
    public synchronized SafetyReport report() {
        return violations.report(messages, checked, skipped);
    }

    /**
     * Clears all history and violations. Call this method when members restart from an earlier state with the same IDs,
     * such as after a restore from backup. Otherwise their new messages would contradict the recorded history.
     */
    public synchronized void forget() {
        violations = new Violations();
        single = new GroupChecker(singleLimits, violations);
        groups.clear();
        groupBytes = 0;
        messages = 0;
        checked = 0;
        skipped = 0;
    }

    @Override
    public synchronized String toString() {
        return "safety checker (messages: " + messages + ", violations: " + report().count() + ")";
    }
}
