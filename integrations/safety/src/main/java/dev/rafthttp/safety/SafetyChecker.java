package dev.rafthttp.safety;

import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks Raft's safety properties in the messages that members send. It needs only the messages, in the order in which
 * somebody between the members sees them.
 *
 * <p>A message states facts about its sender that stay true, such as "I led term 7". The checker remembers these facts, and
 * finds those that contradict each other. So it does not matter how late a message is, how often it is sent, and which
 * messages are lost. Facts that are forgotten, because memory is bounded, only let a violation pass. Two properties need an
 * order in time: that a term and a commit index do not go back. For these, the checker assumes that no message is
 * overtaken by one that its sender sent {@value #LATENESS_MILLIS} ms later on the same way.
 *
 * <p>Show it what members send, before any fault is added. Any thread. Guarded by its own lock.
 */
public final class SafetyChecker {
    /** How many of the newest entries are compared, if nothing else is said. They take 16 MB. */
    public static final int DEFAULT_ENTRIES = 1_000_000;

    /** More than any connection between members is silent for before it is closed. */
    static final long LATENESS_MILLIS = 10_000;

    private final int entries;
    private final boolean seesAll;
    private final Consumer<SafetyViolation> listener;

    // All of the following is guarded by this.
    private Violations violations = new Violations();
    private Terms terms = new Terms();
    private Links links = new Links();
    private SharedLog log;
    private long messages;

    /** The highest index of an entry that any message mentions, and that message. */
    private long highestIndex;

    private @Nullable Seen highest;
    private long highestCommit;
    private long newestMemberChange;

    /**
     * Creates a checker that knows nothing yet.
     *
     * @param entries how many of the newest log entries to compare, at least
     * @param seesAll whether it sees the messages between all members, and not only those of one member
     * @param listener is told of each violation, on the thread that showed the message, without a lock
     */
    public SafetyChecker(int entries, boolean seesAll, Consumer<SafetyViolation> listener) {
        if (entries <= 0) {
            throw new IllegalArgumentException("entries is " + entries + ", expected more than 0");
        }
        this.entries = entries;
        this.seesAll = seesAll;
        this.listener = listener;
        this.log = new SharedLog(violations, entries);
    }

    /**
     * Checks a message.
     *
     * @param timeMillis when it was seen, in milliseconds since 1970. The clock must not jump
     */
    public void saw(Message message, long timeMillis) {
        // Without the lock, because this is most of the work.
        int[] checksums =
                EntryChecksum.of(message.getType() == MessageType.MsgApp ? message.getEntriesList() : List.of());
        List<SafetyViolation> fresh;
        synchronized (this) {
            messages++;
            // Messages that have no term are passed on for other members, or say nothing.
            if (message.getFrom() != 0 && message.getTo() != 0 && message.getTerm() > 0) {
                Seen seen = Seen.of(message, timeMillis);
                Links.Link link = links.of(seen);
                if (link != null) {
                    check(message, checksums, seen, link);
                }
            }
            fresh = violations.takeFresh();
        }
        fresh.forEach(listener);
    }

    private void check(Message message, int[] checksums, Seen seen, Links.Link link) {
        switch (message.getType()) {
            case MsgApp -> {
                Term term = leader(seen);
                link.hasCommit(message.getCommit(), seen, violations);
                mentions(message.getIndex() + checksums.length, seen);
                commit(message.getCommit(), seen, term);
                showLog(message, checksums, seen, link, term);
            }
            case MsgHeartbeat -> {
                link.hasTerm(seen, violations);
                Term term = leader(seen);
                mentions(message.getIndex(), seen);
                commit(message.getCommit(), seen, term);
                long ignored = showPrevious(message, seen, link, term);
            }
            case MsgTimeoutNow -> {
                link.hasTerm(seen, violations);
                leader(seen);
            }
            case MsgVote -> {
                link.hasTerm(seen, violations);
                candidate(message, seen);
            }
            case MsgVoteResp -> {
                link.hasTerm(seen, violations);
                if (!message.getReject()) {
                    terms.of(seen.term()).votesFor(seen.to(), seen.from(), seen, violations);
                }
            }
            case MsgSnap -> snapshot(message.getSnapshot().getMetadata(), seen, link);
            case MsgAppResp -> {
                link.hasTerm(seen, violations);
                mentions(message.getIndex(), seen);
            }
            case MsgHeartbeatResp, MsgReadIndexResp -> link.hasTerm(seen, violations);
            default -> {
                // A pre-vote has the term that its sender would have. All others are passed on, or never sent.
            }
        }
    }

    private Term leader(Seen seen) {
        Term term = terms.of(seen.term());
        term.isLedBy(seen, violations);
        return term;
    }

    private void mentions(long index, Seen seen) {
        if (index > highestIndex) {
            highestIndex = index;
            highest = seen;
        }
    }

    private void candidate(Message vote, Seen seen) {
        mentions(vote.getIndex(), seen);
        if (vote.getLogTerm() >= seen.term()) {
            isAhead(vote.getIndex(), vote.getLogTerm(), seen);
        }
        Term term = terms.of(seen.term());
        term.votesFor(seen.from(), seen.from(), seen, violations);
        term.beginsWith(newestMemberChange <= highestCommit);
    }

    /** A member has an entry of a term that it has not reached yet. So it was in that term, and forgot it. */
    private void isAhead(long index, long logTerm, Seen seen) {
        violations.add(
                SafetyProperty.CURRENT_TERM,
                seen.term(),
                seen.from(),
                "the term of member " + Long.toHexString(seen.from()) + " went back to " + seen.term()
                        + ": its log has an entry of term " + logTerm,
                seen.says("entry " + index + " has term " + logTerm),
                seen.says("its term is " + seen.term()));
    }

    private void showLog(Message append, int[] checksums, Seen seen, Links.Link link, Term leader) {
        long previousTerm = showPrevious(append, seen, link, leader);
        long index = append.getIndex();
        for (int i = 0; i < checksums.length; i++) {
            Entry entry = append.getEntries(i);
            if (entry.getIndex() != index + 1 || entry.getTerm() <= 0) {
                return;
            }
            index = entry.getIndex();
            if (entry.getTerm() > seen.term()) {
                isAhead(index, entry.getTerm(), seen);
            }
            if (entry.getType() != EntryType.EntryNormal) {
                leader.changesMembers();
                newestMemberChange = Math.max(newestMemberChange, index);
            }
            log.shows(new SharedLog.Shown(leader, seen, link, index, entry.getTerm(), checksums[i], previousTerm));
            previousTerm = entry.getTerm();
        }
    }

    /**
     * A leader names the entry before those that it sends, except in etcd's heartbeats.
     *
     * @return its term: 0 before the first entry
     */
    private long showPrevious(Message message, Seen seen, Links.Link link, Term leader) {
        long index = message.getIndex();
        if (index <= 0) {
            return 0;
        }
        // etcd says 0 of an entry that it has compacted.
        if (message.getLogTerm() <= 0) {
            return SharedLog.UNKNOWN;
        }
        log.shows(new SharedLog.Shown(
                leader, seen, link, index, message.getLogTerm(), EntryChecksum.UNKNOWN, SharedLog.UNKNOWN));
        return message.getLogTerm();
    }

    /** Not only leaders send snapshots: followers of MicroRaft do so too. A snapshot has only committed entries. */
    private void snapshot(SnapshotMetadata metadata, Seen seen, Links.Link link) {
        if (metadata.getIndex() > 0 && metadata.getTerm() > 0) {
            mentions(metadata.getIndex(), seen);
            Term term = terms.of(seen.term());
            term.commits(metadata.getIndex());
            log.shows(new SharedLog.Shown(
                    term,
                    seen,
                    link,
                    metadata.getIndex(),
                    metadata.getTerm(),
                    EntryChecksum.UNKNOWN,
                    SharedLog.UNKNOWN));
        }
    }

    private void commit(long index, Seen seen, Term leader) {
        Seen newest = highest;
        if (index > highestIndex && seesAll && newest != null && leader.needsOthersToCommit(seen)) {
            violations.add(
                    SafetyProperty.COMMIT_INDEX,
                    seen.term(),
                    seen.from(),
                    "member " + Long.toHexString(seen.from()) + ", the leader of term " + seen.term()
                            + ", committed entry " + index + ", which it has sent to nobody",
                    newest.says("entry " + highestIndex + " is the newest that any member has mentioned"),
                    seen.says("its commit index is " + index));
            return;
        }
        highestCommit = Math.max(highestCommit, index);
        leader.commits(index);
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
        terms = new Terms();
        links = new Links();
        log = new SharedLog(violations, entries);
        messages = 0;
        highestIndex = 0;
        highest = null;
        highestCommit = 0;
        newestMemberChange = 0;
    }

    @Override
    public synchronized String toString() {
        return "safety checker, " + messages + " messages, "
                + violations.report(messages).count() + " violations";
    }
}
