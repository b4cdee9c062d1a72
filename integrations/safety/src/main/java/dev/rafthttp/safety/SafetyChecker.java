package dev.rafthttp.safety;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Checks Raft's safety properties in the messages that members send.
 *
 * <p>A message states facts about its sender that stay true, such as "I led term 7". A violation is a contradiction
 * between such facts. No rule depends on the time or order of messages, or on the absence of one, so loss, delay,
 * duplication and reordering cannot cause a false alarm. Facts that are forgotten, because memory is bounded, only let
 * a violation pass.
 *
 * <p>Show it messages as members sent them, before anything alters them. Any thread. Guarded by its own lock.
 */
public final class SafetyChecker {
    /** How many of the newest entries are compared, if nothing else is said. They take 16 MB. */
    public static final int DEFAULT_ENTRIES = 1_000_000;

    /** A further group takes the place of the one that has been silent longest. */
    static final int MAX_GROUPS = 16_384;

    private final int entries;
    private final Consumer<SafetyViolation> listener;

    // All of the following is guarded by this.
    private Violations violations = new Violations();
    private GroupChecker single;

    /** The group that has been silent longest is the first. */
    private final Map<Long, GroupChecker> groups = new LinkedHashMap<>(16, 0.75f, true);

    private long messages;

    /**
     * Creates a checker that knows nothing yet.
     *
     * @param entries how many of the newest log entries to compare, at least
     * @param listener is told of each violation, on the thread that showed the message, without a lock
     */
    public SafetyChecker(int entries, Consumer<SafetyViolation> listener) {
        if (entries <= 0) {
            throw new IllegalArgumentException("entries is " + entries + ", expected more than 0");
        }
        this.entries = entries;
        this.listener = listener;
        this.single = new GroupChecker(GroupChecker.Memory.large(entries), violations);
    }

    /**
     * Checks a message of no group.
     *
     * @param timeMillis when it was seen, in milliseconds since 1970; only used in reports
     */
    public void saw(Message message, long timeMillis) {
        saw(Envelope.NO_GROUP, message, timeMillis);
    }

    /**
     * Checks a message of one of many groups. Groups are checked apart from each other, and what is said of members here is then
     * said of replicas. Of each group the newest 256 entries and 8 terms are remembered, of at most 16,384 groups.
     *
     * @param group unsigned, or {@link Envelope#NO_GROUP}
     * @param timeMillis as in {@link #saw(Message, long)}
     */
    public void saw(long group, Message message, long timeMillis) {
        // Without the lock, because this is most of the work.
        int[] checksums =
                EntryChecksum.of(message.getType() == MessageType.MsgApp ? message.getEntriesList() : List.of());
        List<SafetyViolation> fresh;
        synchronized (this) {
            messages++;
            // Messages that have no term are passed on for other members, or say nothing.
            if (message.getFrom() != 0 && message.getTo() != 0 && message.getTerm() > 0) {
                violations.enterGroup(group);
                of(group).check(message, checksums, Seen.of(message, timeMillis));
            }
            fresh = violations.takeFresh();
        }
        fresh.forEach(listener);
    }

    private GroupChecker of(long group) {
        if (group == Envelope.NO_GROUP) {
            return single;
        }
        GroupChecker checker = groups.get(group);
        if (checker == null) {
            if (groups.size() == MAX_GROUPS) {
                groups.remove(groups.keySet().iterator().next());
            }
            checker = new GroupChecker(GroupChecker.Memory.SMALL, violations);
            groups.put(group, checker);
        }
        return checker;
    }

    /** What was found so far. */
    public synchronized SafetyReport report() {
        return violations.report(messages);
    }

    /**
     * Forgets everything. Needed when members begin anew under the same IDs, as after a restored backup: they then contradict
     * what they said before.
     */
    public synchronized void forget() {
        violations = new Violations();
        single = new GroupChecker(GroupChecker.Memory.large(entries), violations);
        groups.clear();
        messages = 0;
    }

    @Override
    public synchronized String toString() {
        return "safety checker, " + messages + " messages, "
                + violations.report(messages).count() + " violations";
    }
}
