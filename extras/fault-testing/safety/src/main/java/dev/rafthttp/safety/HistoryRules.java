package dev.rafthttp.safety;

import static dev.rafthttp.safety.SafetyProperty.COMMIT_QUORUM;
import static dev.rafthttp.safety.SafetyProperty.CONSISTENCY_CHECK;
import static dev.rafthttp.safety.SafetyProperty.CURRENT_LEADER;
import static dev.rafthttp.safety.SafetyProperty.DURABLE_LOG;
import static dev.rafthttp.safety.SafetyProperty.DURABLE_TERM;
import static dev.rafthttp.safety.SafetyProperty.ELECTION_QUORUM;
import static dev.rafthttp.safety.SafetyProperty.ELECTION_RESTRICTION;

import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.Candidacy.Acknowledgement;
import dev.rafthttp.safety.Candidacy.Follower;
import dev.rafthttp.safety.Coverage.Suspension;
import dev.rafthttp.safety.HistoryChecker.Start;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The rules of the {@link HistoryChecker}. Guarded by its lock.
 *
 * <p>The order in which a node's messages leave proves nothing. The rules rely on three other things: a message is
 * delivered before it has an effect, a member's term only grows, and a restart separates two processes. Whatever is
 * ambiguous counts in the sender's favor: it can justify a later message, but is never evidence against one.
 *
 * <p>docs/guides/safety-checker.md lists what each rule assumes beyond the Raft paper. Keep that list complete.
 */
final class HistoryRules {
    private final Violations violations;
    private final Coverage coverage;
    private final Elections elections = new Elections();

    private long firstLeaderTerm = Long.MAX_VALUE;

    /** No later entry can be committed. */
    private long committable;

    /** The acknowledgement that last raised {@link #committable}. */
    private @Nullable Acknowledgement decisive;

    /** Whether vote requests state the candidate's log. Until then, an empty log may be a field that is not set. */
    private boolean requestsStateLog;

    /** A committed entry that a member has promised or counted, and therefore has to keep. */
    private record KeptEntry(LogPosition position, Acknowledgement proof) {
        /** Returns whether the member is the leader that counted its own replica. */
        private boolean isLeaders() {
            return proof.seen().type() != MessageType.MsgAppResp;
        }

        String verb() {
            return isLeaders() ? "counted its own replica of" : "acknowledged";
        }

        Observation toObservation() {
            if (isLeaders()) {
                return proof.seen()
                        .toObservation(
                                "sender announces commit index " + proof.index() + ", which needs its own replica");
            }
            return proof.seen()
                    .toObservation("sender has entry " + proof.index() + "; the leader announced commit index "
                            + position.index() + " or higher");
        }
    }

    HistoryRules(Violations violations, Coverage coverage) {
        this.violations = violations;
        this.coverage = coverage;
    }

    /** Returns false for a vote that may be the response to a request of another term than it states. */
    boolean sent(MemberHistory from, MemberHistory to, Message message, Seen seen) {
        boolean isReliable = !SafetyChecker.isUnchecked(message) && elections.isRetained(seen.term());
        if (seen.term() > 0 && !elections.isRetained(seen.term())) {
            coverage.suspend(Suspension.OLD_TERM);
        }
        if (GroupChecker.hasSharedTerm(message)) {
            elections.allowSeveralLeaders(seen.term());
        }
        switch (message.getType()) {
            case MsgVote, MsgPreVote -> {
                if (isReliable) {
                    requestedVote(from, to, message, seen);
                }
            }
            case MsgApp, MsgHeartbeat, MsgTimeoutNow -> {
                if (isReliable) {
                    led(elections.of(from, seen.term()), message, seen);
                }
                detectMembershipChange(message);
            }
            case MsgVoteResp -> {
                return respondedToCandidate(from, to, message, seen, isReliable);
            }
            case MsgAppResp, MsgHeartbeatResp -> {
                if (!message.getReject()) {
                    acknowledged(from, to, message, seen, isReliable);
                }
            }
            default -> {
                // A snapshot proves nothing. MicroRaft's followers send them, and hashicorp/raft restores a backup as
                // one.
            }
        }
        return true;
    }

    void delivered(MemberHistory from, MemberHistory to, Message message, Seen seen) {
        switch (message.getType()) {
            case MsgVote -> {
                elections.of(from, seen.term()).pendingVoters.add(to);
                to.askedBy.add(from);
            }
            case MsgVoteResp -> {
                if (!message.getReject()) {
                    elections.of(to, seen.term()).votes.add(from);
                }
            }
            case MsgApp, MsgHeartbeat -> received(from, to, message, seen, receivedEntries(to, message));
            case MsgSnap -> received(from, to, message, seen, receivedSnapshot(to, message));
            default -> {}
        }
    }

    void connected(MemberHistory member, Start start) {
        List<Follower> asFollower =
                elections.leaders().map(leader -> leader.follower(member)).toList();
        if (member.storedTerm != null && start != Start.RECOVERED && coverage.has(Suspension.MEMBERSHIP_CHANGE)) {
            // It may have been removed, and may return under the same ID with no data or with another member's.
            coverage.suspend(Suspension.REPLACED_MEMBER);
            member.storedTerm = null;
            member.assumedTerm = elections.highestTerm();
            asFollower.forEach(follower -> follower.acknowledged = null);
        } else if (start == Start.UNKNOWN) {
            return;
        }
        settleVotes(member, Long.MAX_VALUE);
        member.storedTermAtRestart = member.storedTerm;
        asFollower.forEach(follower -> follower.acknowledgedAtRestart = follower.acknowledged);
    }

    // Candidates.

    private void requestedVote(MemberHistory candidate, MemberHistory voter, Message request, Seen seen) {
        LogPosition last = LogPosition.of(request);
        requestsStateLog |= last.index() > 0 && last.term() > 0;
        candidate.hasVoted = true;
        candidate.electorate.add(voter);
        if (seen.type() == MessageType.MsgVote) {
            candidate.firstNewTerm = Math.min(candidate.firstNewTerm, seen.term());
            elections.of(candidate, seen.term()).recordRequest(last, seen);
            assumeCommittedIfInherited(last);
            // Bootstrap entries have term 0 or 1.
            if (last.term() > 1 && firstLeaderTerm == Long.MAX_VALUE) {
                coverage.suspend(Suspension.EARLIER_DATA);
            }
        }
        checkDurableTerm(candidate, seen);
        checkDurableLog(candidate, last, seen);
    }

    /** Figure 2: the log is persistent, and a follower deletes only entries that conflict with the leader's. */
    private void checkDurableLog(MemberHistory candidate, LogPosition last, Seen request) {
        // A member that asks for pre-votes is still in the previous term, and may yet acknowledge entries in it.
        long currentTerm = request.type() == MessageType.MsgVote ? request.term() : request.term() - 1;
        KeptEntry kept = lastKeptEntry(candidate, currentTerm);
        if (kept == null || !isStated(last)) {
            return;
        }
        coverage.evaluated(DURABLE_LOG);
        if (last.index() < kept.position.index() || last.term() < kept.position.term()) {
            report(
                    DURABLE_LOG,
                    "figure 2",
                    "lost the committed entry " + kept.position.index() + " after it had " + kept.verb() + " it",
                    kept.toObservation(),
                    request.toObservation("sender's log ends with " + last));
        }
    }

    private boolean isStated(LogPosition last) {
        return requestsStateLog && last.index() >= 0 && (last.term() > 0 || last.index() == 0);
    }

    /**
     * Returns the last committed entry that a member acknowledged before it entered a term, or before its last restart.
     * The same leader must have announced the commit, because it may have sent the entry without ever storing it.
     */
    private @Nullable KeptEntry lastKeptEntry(MemberHistory member, long currentTerm) {
        KeptEntry last = null;
        for (Candidacy leader : elections.leaders().toList()) {
            Follower follower = leader.follower(member);
            Acknowledgement proof = leader.term < currentTerm ? follower.acknowledged : follower.acknowledgedAtRestart;
            if (proof != null) {
                long index = Math.min(proof.index(), leader.commit);
                if (index > (last == null ? 0 : last.position.index())) {
                    last = new KeptEntry(elections.entryAt(leader.term, index), proof);
                }
            }
        }
        return last;
    }

    /** Figure 2: the current term is stored before a member responds. */
    private void checkDurableTerm(MemberHistory member, Seen seen) {
        Seen stored = member.storedTermAtRestart;
        if (stored == null) {
            return;
        }
        coverage.evaluated(DURABLE_TERM);
        if (seen.term() < stored.term()) {
            report(
                    DURABLE_TERM,
                    "figure 2",
                    "had reached term " + stored.term() + ", but used term " + seen.term() + " after a restart",
                    stored.toObservation("sent before the restart"),
                    seen.toObservation("sent after the restart"));
        }
    }

    // Voters.

    /** Returns false for a vote that may be the response to a request of another term. */
    private boolean respondedToCandidate(
            MemberHistory voter, MemberHistory candidate, Message response, Seen seen, boolean isReliable) {
        Candidacy candidacy = elections.of(candidate, seen.term());
        List<Candidacy> pending = elections
                .candidacies()
                .filter(asked -> asked.member.equals(candidate) && asked.pendingVoters.contains(voter))
                .toList();
        // A Raft that matches responses to calls may fill in the term after a slow write, or before it adopts the
        // candidate's. The response can then belong to any of the pending requests.
        Optional<Candidacy> earlier =
                pending.stream().filter(asked -> asked.term < seen.term()).findFirst();
        if (response.getReject()) {
            if (isReliable && !candidacy.pendingVoters.remove(voter)) {
                earlier.ifPresent(asked -> asked.pendingVoters.remove(voter));
            }
            return true;
        }
        voter.hasVoted = true;
        boolean matchesRequest =
                isReliable && earlier.orElse(candidacy).pendingVoters.remove(voter) && earlier.isEmpty();
        if (!matchesRequest || pending.stream().anyMatch(asked -> asked.term > seen.term())) {
            pending.stream()
                    .filter(asked -> !matchesRequest || asked.term > seen.term())
                    .forEach(asked -> asked.votes.add(voter));
            // Only a vote that nobody has asked for cannot belong to another request.
            return isReliable ? !voter.askedBy.contains(candidate) : earlier.isEmpty();
        }
        voter.electorate.add(candidate);
        checkDurableTerm(voter, seen);
        voter.recordStoredTerm(seen);
        checkElectionRestriction(voter, candidacy, seen);
        return true;
    }

    /** Records that a member will not respond to the vote requests of earlier terms that it has received so far. */
    private void settleVotes(MemberHistory voter, long term) {
        elections
                .candidacies()
                .filter(asked -> asked.term < term)
                .forEach(asked -> asked.pendingVoters.removeIf(voter::equals));
    }

    /** Section 5.4.1: a voter denies its vote if its own log is more up to date than the candidate's. */
    private void checkElectionRestriction(MemberHistory voter, Candidacy candidacy, Seen vote) {
        KeptEntry kept = lastKeptEntry(voter, vote.term());
        Candidacy.Request request = candidacy.request;
        if (kept == null || kept.position.term() == 0 || request == null || !isStated(request.last())) {
            return;
        }
        if (kept.proof.seen().term() >= vote.term()) {
            // It may be repeating the vote that elected this term's leader.
            return;
        }
        coverage.evaluated(ELECTION_RESTRICTION);
        if (request.last().isBefore(kept.position)) {
            report(
                    ELECTION_RESTRICTION,
                    "section 5.4.1",
                    "had " + kept.verb() + " the committed " + kept.position
                            + ", but voted for a candidate that lacks it",
                    kept.toObservation(),
                    vote.toObservation("sender votes for a log that ends with " + request.last()));
        }
    }

    // Leaders.

    private void led(Candidacy leader, Message message, Seen seen) {
        MemberHistory member = leader.member;
        if (member.statedVoters != null
                && !member.voters().stream().allMatch(voter -> member.statedVoters.contains(voter.id))) {
            coverage.suspend(Suspension.MEMBERSHIP_CHANGE);
        }
        if (leader.leads == null) {
            leader.leads = seen;
            firstLeaderTerm = Math.min(firstLeaderTerm, leader.term);
            leader.isElected = leader.request != null && leader.request.last().term() < leader.term;
            checkElectionQuorum(leader, seen);
            if (GroupChecker.hasSharedTerm(message)
                    && leader.request != null
                    && elections.authorOf(leader.term) == null) {
                coverage.suspend(Suspension.SHARED_TERM);
            }
        }
        checkDurableTerm(member, seen);
        member.recordStoredTerm(seen);
        LogPosition previous = LogPosition.of(message);
        if (previous.term() > 0) {
            assumeCommittedIfInherited(previous);
        }
        for (Entry entry : SafetyChecker.readableEntries(message)) {
            LogPosition next = new LogPosition(entry.getIndex(), entry.getTerm());
            leader.recordEntry(previous, next);
            previous = next;
        }
        announcedCommit(leader, message.getCommit(), seen);
    }

    /** Bootstrap entries, and others whose origin the history does not show, may be committed without any message. */
    private void assumeCommittedIfInherited(LogPosition entry) {
        if (entry.index() > committable && elections.authorOf(entry.term()) == null) {
            committable = entry.index();
            decisive = null;
        }
    }

    private void detectMembershipChange(Message append) {
        for (Entry entry : append.getEntriesList()) {
            if (entry.getType() != EntryType.EntryNormal && !isBootstrap(entry, append)) {
                coverage.suspend(Suspension.MEMBERSHIP_CHANGE);
            }
        }
    }

    /** The initial configuration is entry 0, or has a term below that of any leader. */
    private boolean isBootstrap(Entry entry, Message append) {
        return entry.getIndex() == 0
                ? append.getIndex() == 0
                : entry.getTerm() <= 1 && entry.getTerm() < firstLeaderTerm;
    }

    /** Section 5.2: a candidate wins if it receives votes from a majority, for the same term. */
    private void checkElectionQuorum(Candidacy leader, Seen seen) {
        MemberHistory member = leader.member;
        if (leader.term < member.firstNewTerm || member.voters().size() == 1) {
            // It may be the only voter, or may resume its term after a restart, as openraft's leaders do.
            coverage.suspend(Suspension.UNSEEN_ELECTION);
            return;
        }
        if (coverage.has(Suspension.MEMBERSHIP_CHANGE)) {
            return;
        }
        coverage.evaluated(ELECTION_QUORUM);
        if (leader.votes.size() < member.electionQuorum()) {
            String voters = leader.votes.stream().map(String::valueOf).sorted().collect(Collectors.joining(", "));
            report(
                    ELECTION_QUORUM,
                    "section 5.2",
                    "leads term " + leader.term + " with " + leader.votes.size() + " of the " + member.electionQuorum()
                            + " votes that it needs in that term",
                    leader.request == null
                            ? seen.toObservation("sender has requested no vote in this term")
                            : leader.request.seen().toObservation("sender requests votes"),
                    seen.toObservation("sender acts as leader, with votes only from " + voters
                            + "; if its log removes a voter, " + SafetyChecker.seeGuide("Membership changes")));
        }
    }

    private void announcedCommit(Candidacy leader, long index, Seen seen) {
        if (index <= leader.commit) {
            return;
        }
        leader.commit = index;
        Candidacy.Request request = leader.request;
        if (request != null
                && leader.isElected
                && leader.member.commitQuorum() > 1
                && !coverage.has(Suspension.MEMBERSHIP_CHANGE)) {
            checkCommitQuorum(leader, request, seen);
            recordOwnReplica(leader, seen);
        } else if (index > committable) {
            committable = index;
            decisive = null;
        }
    }

    /** A leader need not have stored an entry that enough followers have. Otherwise its commit is a promise. */
    private static void recordOwnReplica(Candidacy leader, Seen seen) {
        if (leader.commit >= leader.firstOwnIndex
                && leader.matchedBy(leader.member.commitQuorum() + 1) < leader.commit) {
            leader.follower(leader.member).acknowledged = new Acknowledgement(leader.commit, seen);
        }
    }

    /** Sections 5.3 and 5.4.2: a leader commits only entries of its own term by counting replicas. */
    private void checkCommitQuorum(Candidacy leader, Candidacy.Request request, Seen seen) {
        coverage.evaluated(COMMIT_QUORUM);
        if (leader.commit <= committable) {
            return;
        }
        Observation announcement = seen.toObservation("the commit index is " + leader.commit);
        Observation election =
                request.seen().toObservation("before its term, sender's log ends with " + request.last());
        if (leader.matchedBy(leader.member.commitQuorum()) >= leader.commit) {
            report(
                    COMMIT_QUORUM,
                    "section 5.4.2 and figure 8",
                    "committed entry " + leader.commit + " of an earlier term before a majority had acknowledged"
                            + " any entry of its own term " + leader.term,
                    election,
                    announcement);
        } else {
            report(
                    COMMIT_QUORUM,
                    "section 5.3",
                    "committed entry " + leader.commit + ", which no majority has acknowledged",
                    decisive == null
                            ? election
                            : decisive.seen()
                                    .toObservation("a majority has entry " + decisive.index() + ", but no later one"),
                    announcement);
        }
    }

    // Followers.

    /** Returns the last index of the append. */
    private long receivedEntries(MemberHistory member, Message append) {
        List<Entry> readable = SafetyChecker.readableEntries(append);
        readable.forEach(entry -> elections.recordReceived(member, entry));
        long last = append.getIndex() + append.getEntriesCount();
        // WIRE: openraft's log starts at 0.
        int zeroth = append.getIndex() == 0 && last > 0 && append.getEntries(0).getIndex() == 0 ? 1 : 0;
        // WIRE: a deposed leader of hashicorp/raft can send its successor's entries as its own.
        boolean hasLaterEntry = readable.stream().anyMatch(entry -> entry.getTerm() > append.getTerm());
        if (zeroth + readable.size() < append.getEntriesCount() || hasLaterEntry) {
            coverage.suspend(Suspension.UNREADABLE_ENTRIES);
            member.assumedIndex = Math.max(member.assumedIndex, last);
        }
        return last;
    }

    /** Returns the last index that the snapshot may contain. */
    private long receivedSnapshot(MemberHistory member, Message snapshot) {
        long index = snapshot.getSnapshot().getMetadata().getIndex();
        if (index <= 0) {
            // WIRE: the hashicorp/raft adapter sends an oversized append as the data of such a message.
            coverage.suspend(Suspension.UNREADABLE_ENTRIES);
            member.assumedTerm = elections.highestTerm();
            return Long.MAX_VALUE;
        }
        member.snapshotIndex = Math.max(member.snapshotIndex, index);
        member.assumedIndex = Math.max(member.assumedIndex, index);
        return index;
    }

    private void received(MemberHistory from, MemberHistory to, Message message, Seen seen, long lastIndex) {
        if (!elections.isRetained(seen.term())) {
            return;
        }
        boolean hasEntries = message.getEntriesCount() > 0 || seen.type() == MessageType.MsgSnap;
        to.appends.computeIfAbsent(from, any -> new ReceivedAppends(seen)).add(seen, lastIndex, hasEntries);
        Follower follower = elections.of(from, seen.term()).follower(to);
        follower.deliveredIndex = Math.max(follower.deliveredIndex, lastIndex);
        if (seen.type() == MessageType.MsgHeartbeat) {
            follower.heartbeatIndex = Math.max(follower.heartbeatIndex, lastIndex);
        }
        if (to.storedTerm == null || to.storedTerm.term() <= seen.term() || SafetyChecker.isUnchecked(message)) {
            follower.timelyIndex = Math.max(follower.timelyIndex, lastIndex);
        } else if (follower.laterTerm == null) {
            follower.laterTerm = to.storedTerm;
        }
    }

    private void acknowledged(MemberHistory from, MemberHistory to, Message response, Seen seen, boolean isReliable) {
        Candidacy leader = elections.of(to, seen.term());
        Acknowledgement acknowledgement = new Acknowledgement(response.getIndex(), seen);
        countReplica(leader, from, acknowledgement);
        ReceivedAppends appends = from.appends.get(to);
        if (appends == null) {
            return;
        }
        Seen append = appends.latest();
        if (!isReliable || append.term() > seen.term()) {
            // As with votes, this may be the response to a request of another term.
            countReplica(elections.of(to, append.term()), from, acknowledgement);
        } else if (seen.type() == MessageType.MsgAppResp
                // A snapshot's index may only confirm one of its chunks.
                && response.getIndex() > from.snapshotIndex
                && appends.claimsMatch(seen.term(), response.getIndex())) {
            checkConsistency(leader, from, acknowledgement, append);
            if (appends.promises(response.getIndex())) {
                promised(leader, from, acknowledgement);
            }
        }
    }

    /** Checks a new {@linkplain ReceivedAppends promise}. No other response proves what its sender has stored. */
    private void promised(Candidacy leader, MemberHistory from, Acknowledgement promise) {
        checkDurableTerm(from, promise.seen());
        from.recordStoredTerm(promise.seen());
        checkCurrentLeader(leader, from, promise);
        Follower follower = leader.follower(from);
        if (follower.acknowledged != null && !follower.hasSettledVotes) {
            // It has completed two later writes, so it has ignored those requests.
            follower.hasSettledVotes = true;
            settleVotes(from, leader.term);
        }
        follower.acknowledged = promise;
    }

    /** Records what a leader may conclude from a successful response, and what it may then commit. */
    private void countReplica(Candidacy leader, MemberHistory from, Acknowledgement response) {
        Follower follower = leader.follower(from);
        long index = response.index();
        if (index <= 0) {
            // The leader may know which request this responds to.
            index = response.seen().type() == MessageType.MsgAppResp
                    ? follower.deliveredIndex
                    : follower.heartbeatIndex;
        }
        if (index <= follower.matchIndex) {
            return;
        }
        follower.matchIndex = index;
        long byQuorum = leader.matchedBy(Math.max(2, leader.member.commitQuorum()));
        // Section 5.4.2 allows an earlier term's entry to be committed once every voter has it.
        long committed = byQuorum >= leader.firstOwnIndex ? byQuorum : leader.matchedByAllVoters();
        if (committed > committable) {
            committable = committed;
            decisive = new Acknowledgement(committed, response.seen());
        }
    }

    /** Section 5.1: a member rejects a request with a stale term. */
    private void checkCurrentLeader(Candidacy leader, MemberHistory member, Acknowledgement response) {
        coverage.evaluated(CURRENT_LEADER);
        Follower follower = leader.follower(member);
        if (follower.laterTerm != null
                && leader.base != null
                && response.index() > Math.max(follower.timelyIndex, leader.base.index())) {
            report(
                    CURRENT_LEADER,
                    "section 5.1",
                    "acknowledged entry " + response.index() + " in term " + leader.term
                            + ", although it received that entry only in term " + follower.laterTerm.term()
                            + " or later",
                    follower.laterTerm.toObservation("sent before the entry arrived"),
                    response.seen().toObservation("sender acknowledges entry " + response.index()));
        }
    }

    /** Section 5.3: a successful append means that the follower's log is the leader's, up to the new entries. */
    private void checkConsistency(Candidacy leader, MemberHistory member, Acknowledgement response, Seen append) {
        if (leader.base == null || !leader.equals(elections.authorOf(leader.term))) {
            return;
        }
        coverage.evaluated(CONSISTENCY_CHECK);
        LogPosition missing = elections.missingEntry(member, leader.term, response.index());
        if (missing != null) {
            report(
                    CONSISTENCY_CHECK,
                    "section 5.3",
                    "acknowledged entry " + response.index() + ", but never received " + missing,
                    append.toObservation("the last message from the leader that arrived"),
                    response.seen().toObservation("sender's log matches the leader's up to entry " + response.index()));
        }
    }

    /** Reports that the sender of the second message has broken a rule. */
    private void report(SafetyProperty rule, String source, String problem, Observation first, Observation second) {
        String description = "member " + second.from() + " " + problem + " (Raft paper, " + source + ")";
        violations.add(rule, second.term(), second.from().value(), description, first, second);
    }
}
