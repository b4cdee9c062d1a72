package dev.rafthttp.safety;

import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.SnapshotMetadata;

/** Checks each message of a Raft group against the group's history. Guarded by the {@link SafetyChecker} lock. */
final class GroupChecker {
    /** Limits on a group's history: the number of entries, entries per segment, distinct entry origins, and terms. */
    record Limits(int entries, int segment, int origins, int terms) {
        /** The limits for each group in a multi-group cluster. A group with a full log typically uses 7 KB of heap. */
        static final Limits SMALL = new Limits(256, 32, 128, 8);

        /** Returns the limits for a single-group cluster. */
        static Limits large(int entries, long heapBytes) {
            // Retain one term per 256 KiB of heap. A term uses up to 9 KB, so all terms use at most 4% of the heap.
            int terms = (int) Math.min(Terms.MAX, heapBytes >> 18);
            // With one origin per 32 entries, the origins add about 4 bytes per entry. Allow enough origins for at
            // least two segments, so that the newest segment is never evicted.
            return new Limits(entries, 4096, Math.max(2 * 4096, entries / 32), terms);
        }
    }

    private final Violations violations;
    private final Terms terms;
    private final SharedLog log;

    GroupChecker(Limits limits, Violations violations) {
        this.violations = violations;
        terms = new Terms(limits.terms);
        log = new SharedLog(violations, limits.entries, limits.segment, limits.origins);
    }

    /** Returns the estimated heap size, including a fixed overhead for the empty collections. */
    long heapBytes() {
        return 512 + terms.heapBytes() + log.heapBytes();
    }

    void restarted(long member) {
        terms.forgetCandidacies(member);
    }

    /**
     * Checks a message. Returns false if no rule applies to the message type.
     *
     * @param checksums the entry checksums if the message is a MsgApp
     */
    boolean check(Message message, int[] checksums, Seen seen) {
        switch (message.getType()) {
            case MsgApp, MsgHeartbeat -> {
                TermCommit term = leader(message, seen);
                term.recordCommit(message.getCommit());
                checkEntries(message, checksums, seen, term);
            }
            case MsgTimeoutNow -> leader(message, seen);
            case MsgVote -> candidate(message, seen);
            case MsgVoteResp -> {
                if (!message.getReject() && !hasSharedTerm(message)) {
                    terms.of(seen.term()).recordVote(seen.to(), seen.from(), seen, violations);
                }
            }
            case MsgSnap -> snapshot(message.getSnapshot().getMetadata(), seen, commit(message, seen));
            default -> {
                // Other message types cannot reveal a safety violation.
                return false;
            }
        }
        return true;
    }

    /**
     * WIRE: {@code vote} is set if a member may vote again in the same term for a greater candidate, as openraft does
     * by default. A term can then have several leaders. etcd uses the field only in local messages.
     */
    static boolean hasSharedTerm(Message message) {
        return message.getVote() != 0;
    }

    private TermCommit leader(Message message, Seen seen) {
        if (!hasSharedTerm(message)) {
            terms.of(seen.term()).recordLeader(seen, violations);
        }
        return commit(message, seen);
    }

    private TermCommit commit(Message message, Seen seen) {
        Term term = terms.of(seen.term());
        return hasSharedTerm(message) ? term.commitOf(seen.from()) : term.commit();
    }

    private void candidate(Message vote, Seen seen) {
        if (vote.getLogTerm() >= seen.term()) {
            reportLaterEntry(vote.getIndex(), vote.getLogTerm(), seen);
        }
        if (!hasSharedTerm(vote)) {
            terms.of(seen.term()).recordVote(seen.from(), seen.from(), seen, violations);
        }
    }

    /** Reports a message that reveals an entry which its sender cannot have had in the message's term. */
    private void reportLaterEntry(long index, long logTerm, Seen seen) {
        // The message does not show which of the possible causes applies.
        String problem = seen.type() == MessageType.MsgVote
                ? " campaigned for term " + seen.term() + ", although its log already has an entry from term " + logTerm
                : " sent an entry from term " + logTerm + " as the leader of term " + seen.term()
                        + "; it may have kept replicating after it was deposed, or lost its term";
        violations.add(
                SafetyProperty.CURRENT_TERM,
                seen.term(),
                seen.from(),
                "member " + Long.toHexString(seen.from()) + problem,
                seen.toObservation("entry " + index + " has term " + logTerm),
                seen.toObservation("the message has term " + seen.term()));
    }

    /** Returns whether an entry states a term, and the index that follows the previous one. */
    static boolean isReadable(Entry entry, long previousIndex) {
        return entry.getIndex() == previousIndex + 1 && entry.getTerm() > 0;
    }

    private void checkEntries(Message append, int[] checksums, Seen seen, TermCommit leader) {
        long previousTerm = checkPreviousEntry(append, seen, leader);
        long index = append.getIndex();
        for (int i = 0; i < checksums.length; i++) {
            Entry entry = append.getEntries(i);
            if (entry.getIndex() == 0) {
                // WIRE: openraft's log starts at 0, and its adapter sends the fragments of an entry without an index.
                continue;
            }
            if (!isReadable(entry, index)) {
                return;
            }
            index = entry.getIndex();
            if (entry.getTerm() > seen.term()) {
                reportLaterEntry(index, entry.getTerm(), seen);
            }
            log.record(new SharedLog.ObservedEntry(leader, seen, index, entry.getTerm(), checksums[i], previousTerm));
            previousTerm = entry.getTerm();
        }
    }

    /**
     * Records the log entry that precedes the appended entries. etcd's heartbeats do not identify such an entry.
     *
     * @return the term of the preceding entry, or 0 at the start of the log
     */
    private long checkPreviousEntry(Message message, Seen seen, TermCommit leader) {
        long index = message.getIndex();
        if (index <= 0) {
            return 0;
        }
        // etcd sends a log term of 0 if the previous entry has been compacted.
        if (message.getLogTerm() <= 0) {
            return SharedLog.UNKNOWN;
        }
        log.record(new SharedLog.ObservedEntry(
                leader, seen, index, message.getLogTerm(), EntryChecksum.UNKNOWN, SharedLog.UNKNOWN));
        return message.getLogTerm();
    }

    /**
     * Records a snapshot's last entry as committed. Does not treat the sender as the leader, because MicroRaft
     * followers also send snapshots.
     */
    private void snapshot(SnapshotMetadata metadata, Seen seen, TermCommit term) {
        if (metadata.getIndex() > 0 && metadata.getTerm() > 0) {
            term.recordCommit(metadata.getIndex());
            log.record(new SharedLog.ObservedEntry(
                    term, seen, metadata.getIndex(), metadata.getTerm(), EntryChecksum.UNKNOWN, SharedLog.UNKNOWN));
        }
    }
}
