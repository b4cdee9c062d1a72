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
 * <p>A node may send its messages in another order than it decided them. Any response may justify a commit or an
 * election, but only a <em>promise</em> is evidence against its sender: an acknowledgement that a correct leader could
 * count as a stored replica. The checker cannot tell which request a response answers, so a response is no promise if
 * it may answer a heartbeat, an append without entries, a request of an earlier term or one chunk of a snapshot. A
 * leader promises an entry by announcing its commit, if that needed the leader's own replica.
 *
 * <p>A <em>voter</em> is a member that has campaigned or granted a vote, unless a node has declared it a learner. A
 * member's quorum is a majority of itself and of the voters whom it has asked or voted for. An overlooked voter only
 * makes that quorum smaller, and cannot cause a false alarm.
 *
 * <p>Other ambiguous messages are read in the node's favor too:
 *
 * <ul>
 *   <li>While vote requests of several terms are unanswered, a vote counts toward {@code election-quorum} in each of
 *       them, and {@code election-restriction} and {@code single-vote} skip it.
 *   <li>If a follower has received an append of a later term, its acknowledgement counts in that term too.
 *   <li>{@code election-restriction} and {@code durable-log} apply only after some vote request has stated a last
 *       entry. {@code durable-log} examines only the requests of a later term than the promise, or of a later process.
 *   <li>{@code durable-term} assumes that a term is stored before a vote, a promise or a leader's message, and
 *       concludes nothing from other messages.
 *   <li>{@code current-leader} applies only if such a message of the later term left before the entry arrived.
 * </ul>
 *
 * <p>A rule is suspended where its premises are unknown, and the {@linkplain #report report} lists these cases:
 *
 * <ul>
 *   <li>both quorum rules, once the voters have changed;
 *   <li>{@code commit-quorum} and {@code consistency-check}, for entries from an earlier cluster or from a term that
 *       may have had several leaders;
 *   <li>{@code election-quorum}, for a leader that resumes a term from an earlier cluster;
 *   <li>{@code consistency-check}, for a member that has received entries or a snapshot without an index;
 *   <li>all rules but {@code state-machine-safety}, once a second group or an unknown member appears.
 * </ul>
 *
 * <p>The checker follows one Raft group. It retains 256 terms and 65,536 digests, and evicting older ones can only
 * cause false negatives. Times are epoch milliseconds, and appear only in reports. Thread-safe.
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
