package dev.rafthttp.safety;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.Coverage.Suspension;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Checks whether each vote, acknowledgement and commit was justified by what its sender had received. This finds a bug
 * where it happens, whereas the {@link SafetyChecker} has to wait for two messages that contradict each other. The
 * rules are the {@linkplain SafetyProperty#needsHistory properties that need a history}.
 *
 * <p>The history must be complete, and in causal order:
 *
 * <ul>
 *   <li>Call {@link #sent} for every message that leaves a node, before it can be delivered.
 *   <li>Call {@link #delivered} for every message, before its recipient can process it. The recipient need not do so.
 * </ul>
 *
 * <p>A node may send its messages in another order than it decided them. A rule is applied only where its premises are
 * known, and the {@linkplain #report report} lists the exceptions. The checker follows one Raft group. It retains 256
 * terms and 65,536 digests, and evicting older ones can only cause false negatives. Times are epoch milliseconds, and
 * appear only in reports. Thread-safe.
 */
public final class HistoryChecker {
    /** The maximum length of a digest, which fits SHA-512 in hexadecimal. */
    public static final int MAX_DIGEST_LENGTH = 128;

    private static final Set<MessageType> RELEVANT = EnumSet.of(
            MessageType.MsgApp,
            MessageType.MsgAppResp,
            MessageType.MsgHeartbeat,
            MessageType.MsgHeartbeatResp,
            MessageType.MsgSnap,
            MessageType.MsgVote,
            MessageType.MsgVoteResp,
            MessageType.MsgPreVote,
            MessageType.MsgTimeoutNow);

    private final Consumer<SafetyViolation> listener;

    @GuardedBy("this") private final Map<MemberId, MemberHistory> members = new HashMap<>();

    @GuardedBy("this") private final Violations violations = new Violations();

    @GuardedBy("this") private final Coverage coverage = new Coverage();

    @GuardedBy("this") private final HistoryRules rules = new HistoryRules(violations, coverage);

    @GuardedBy("this") private final AppliedDigests digests = new AppliedDigests(violations, coverage);

    @GuardedBy("this") private OptionalLong group = OptionalLong.empty();

    /** What is known about a node that has just connected. */
    public enum Start {
        /** Nothing: it may be the same process as before. */
        UNKNOWN,
        /** It is a new process, so none of its messages was decided earlier. */
        NEW_PROCESS,
        /** It is a new process with the stored data of the previous one. */
        RECOVERED
    }

    /**
     * Creates a checker with an empty history.
     *
     * @param members the members whose messages are all observed. They need not all be voters
     * @param listener called for each violation, on the thread that reported the event and without holding the lock
     */
    public HistoryChecker(Set<MemberId> members, Consumer<SafetyViolation> listener) {
        members.forEach(id -> this.members.put(id, new MemberHistory(id)));
        this.listener = listener;
    }

    /**
     * Checks a message that a member has sent to the envelope's peer.
     *
     * @return false for a vote that may be the response to a request of another term than it states. Withhold it
     *     from a {@link SafetyChecker}, which would take it for a vote in that term
     */
    public boolean sent(MemberId sender, Envelope envelope, long timeMillis) {
        boolean isUnambiguous = true;
        List<SafetyViolation> found;
        synchronized (this) {
            MemberHistory from = members.get(sender);
            MemberHistory to = members.get(envelope.peer());
            if (from != null && to != null && isFollowed(envelope)) {
                isUnambiguous = rules.sent(from, to, envelope.message(), Seen.of(envelope.message(), timeMillis));
            }
            found = violations.drainPending();
        }
        found.forEach(listener);
        return isUnambiguous;
    }

    /** Records a message that a member has sent, and that the envelope's peer is about to receive. */
    public synchronized void delivered(MemberId sender, Envelope envelope, long timeMillis) {
        MemberHistory from = members.get(sender);
        MemberHistory to = members.get(envelope.peer());
        if (!isFollowed(envelope)) {
            return;
        }
        if (from == null || to == null) {
            coverage.suspend(Suspension.OUTSIDE_MEMBER);
        } else {
            rules.delivered(from, to, envelope.message(), Seen.of(envelope.message(), timeMillis));
        }
    }

    @GuardedBy("this") private boolean isFollowed(Envelope envelope) {
        Message message = envelope.message();
        if (!RELEVANT.contains(message.getType()) || message.getFrom() == 0 || message.getTo() == 0) {
            return false;
        }
        // A message without a term may be an adapter's own, and does not prove that its group exists.
        if (message.getTerm() > 0) {
            if (group.isEmpty()) {
                group = OptionalLong.of(envelope.group());
                violations.enterGroup(envelope.group());
            } else if (group.getAsLong() != envelope.group()) {
                coverage.suspend(Suspension.SEVERAL_GROUPS);
            }
        }
        return group.equals(OptionalLong.of(envelope.group()))
                && !coverage.has(Suspension.SEVERAL_GROUPS)
                && !coverage.has(Suspension.OUTSIDE_MEMBER);
    }

    /** Records that a member's node has connected. Call before any message of that connection. */
    public synchronized void connected(MemberId member, Start start) {
        MemberHistory history = members.get(member);
        if (history != null) {
            rules.connected(history, start);
        }
    }

    /**
     * Records whom a member now regards as voters and as learners. This is optional. It serves to notice changes, and
     * keeps a learner's votes and replicas from being counted.
     */
    public synchronized void statedMembership(MemberId member, Set<MemberId> voters, Set<MemberId> learners) {
        for (MemberHistory each : members.values()) {
            each.isLearner |= learners.contains(each.id);
            each.isDeclaredVoter |= voters.contains(each.id) && !each.id.equals(member);
        }
        MemberHistory history = members.get(member);
        if (history != null) {
            history.statedVoters = Set.copyOf(voters);
        }
    }

    /**
     * Checks what a member has applied. Reports may be late, repeated or missing.
     *
     * @param index the unsigned index of the log entry
     * @param digest a digest of the state after that entry
     * @throws IllegalArgumentException if the digest is empty, or longer than {@link #MAX_DIGEST_LENGTH}
     */
    public void applied(MemberId member, long index, String digest, long timeMillis) {
        validDigest(digest);
        List<SafetyViolation> found;
        synchronized (this) {
            digests.check(member, index, digest, timeMillis);
            found = violations.drainPending();
        }
        found.forEach(listener);
    }

    /**
     * Returns the digest if {@link #applied} accepts it.
     *
     * @throws IllegalArgumentException otherwise
     */
    public static String validDigest(String digest) {
        if (digest.isEmpty() || digest.length() > MAX_DIGEST_LENGTH) {
            throw new IllegalArgumentException(
                    "invalid digest of " + digest.length() + " characters: must have 1 to " + MAX_DIGEST_LENGTH);
        }
        return digest;
    }

    /** Returns the results so far. */
    public synchronized HistoryReport report() {
        return coverage.report(violations);
    }
}
