package dev.rafthttp.safety;

import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import org.jspecify.annotations.Nullable;

/** Checks the messages of one Raft group against what its earlier ones have shown. Guarded by the {@link SafetyChecker}. */
final class GroupChecker {
    /** How much is remembered of a group. The log is kept in segments, each of so many entries. */
    record Memory(int entries, int segment, int terms, int links) {
        /** For one of thousands: about 10 KB when the log is full. The links are those of seven replicas. */
        static final Memory SMALL = new Memory(256, 32, 8, 42);

        /** For the only group of a cluster. */
        static Memory large(int entries) {
            return new Memory(entries, 4096, Terms.MAX, Links.MAX);
        }
    }

    private final boolean seesAll;
    private final Violations violations;
    private final Terms terms;
    private final Links links;
    private final SharedLog log;

    /** The highest index of an entry that any message mentions, and that message. */
    private long highestIndex;

    private @Nullable Seen highest;
    private long highestCommit;
    private long newestMemberChange;

    GroupChecker(Memory memory, boolean seesAll, Violations violations) {
        this.seesAll = seesAll;
        this.violations = violations;
        terms = new Terms(memory.terms);
        links = new Links(memory.links);
        log = new SharedLog(violations, memory.entries, memory.segment);
    }

    /** @param checksums those of the entries of a MsgApp */
    void check(Message message, int[] checksums, Seen seen) {
        Links.Link link = links.of(seen);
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
}
