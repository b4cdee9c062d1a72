package dev.rafthttp.safety;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests each safety property with a history that violates it and with similar histories that do not. */
class SafetyCheckerTest {
    private static final long A = 0xa;
    private static final long B = 0xb;
    private static final long C = 0xc;
    private static final long LONG_AFTER = 60_000;

    /** The group limit for a heap of 64 MiB. */
    private static final int MAX_GROUPS = 1_024;

    private final List<SafetyViolation> violations = new ArrayList<>();
    private final SafetyChecker checker = new SafetyChecker(10_000, 64 << 20, violations::add);
    private long nowMillis = 1_000_000;

    private void saw(Message.Builder message) {
        checker.saw(message.build(), nowMillis++);
    }

    private static Message.Builder message(MessageType type, long from, long to, long term) {
        return Message.newBuilder().setType(type).setFrom(from).setTo(to).setTerm(term);
    }

    private static Message.Builder heartbeat(long from, long to, long term, long commit) {
        return message(MessageType.MsgHeartbeat, from, to, term).setCommit(commit);
    }

    private static Message.Builder vote(long from, long to, long term) {
        return message(MessageType.MsgVote, from, to, term).setIndex(1).setLogTerm(1);
    }

    private static Message.Builder grant(long from, long to, long term) {
        return message(MessageType.MsgVoteResp, from, to, term);
    }

    /** Returns a MsgApp whose previous entry has the given index and term. */
    private static Message.Builder append(long from, long to, long term, long index, long logTerm, Entry... entries) {
        return message(MessageType.MsgApp, from, to, term)
                .setIndex(index)
                .setLogTerm(logTerm)
                .addAllEntries(List.of(entries));
    }

    private static Entry entry(long index, long term, String data) {
        return Entry.newBuilder()
                .setIndex(index)
                .setTerm(term)
                .setData(ByteString.copyFromUtf8(data))
                .build();
    }

    private void assertViolation(SafetyProperty property, String description) {
        assertThat(violations).singleElement().satisfies(violation -> {
            assertThat(violation.property()).isEqualTo(property);
            assertThat(violation.description()).isEqualTo(description);
        });
    }

    @Test
    void shouldDetectTwoLeadersInSameTerm() {
        saw(heartbeat(A, C, 2, 0));
        saw(heartbeat(B, C, 2, 0));

        assertViolation(SafetyProperty.ELECTION_SAFETY, "term 2 has two leaders, a and b");
        assertThat(violations.get(0).first())
                .isEqualTo(new Observation(
                        Instant.ofEpochMilli(1_000_000),
                        new MemberId(A),
                        new MemberId(C),
                        MessageType.MsgHeartbeat,
                        2,
                        "sender acts as leader"));
        assertThat(violations.get(0).second().from()).isEqualTo(new MemberId(B));
    }

    @Test
    void shouldAllowLeadersInDifferentTerms() {
        saw(heartbeat(A, C, 2, 0));
        saw(heartbeat(B, C, 3, 0));
        // The deposed leader has not learned of the new term yet.
        saw(heartbeat(A, C, 2, 0));
        saw(message(MessageType.MsgTimeoutNow, B, A, 3));

        assertThat(violations).isEmpty();
    }

    /** MicroRaft followers send snapshot chunks. */
    @Test
    void shouldAllowSnapshotFromFollower() {
        saw(heartbeat(A, C, 2, 0));
        saw(snapshot(B, C, 2, 10, 1));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldDetectVotesForTwoCandidates() {
        saw(grant(C, A, 2));
        saw(grant(C, B, 2));

        assertViolation(SafetyProperty.SINGLE_VOTE, "member c voted twice in term 2, for a and for b");
    }

    @Test
    void shouldDetectCandidateVotingForRival() {
        saw(vote(A, C, 2));
        saw(grant(A, B, 2));

        assertViolation(SafetyProperty.SINGLE_VOTE, "member a voted twice in term 2, for a and for b");
    }

    @Test
    void shouldAllowRepeatedVotesRejectionsAndPreVotes() {
        saw(grant(C, A, 2));
        saw(grant(C, A, 2));
        saw(grant(C, B, 2).setReject(true));
        saw(message(MessageType.MsgPreVoteResp, C, B, 2));
        saw(grant(C, B, 3));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldDetectDifferentDataAtSameIndexAndTerm() {
        saw(append(A, B, 2, 0, 0, entry(1, 2, "x")));
        saw(append(B, C, 3, 0, 0, entry(1, 2, "y")));

        assertThat(violations).singleElement().satisfies(violation -> {
            assertThat(violation.property()).isEqualTo(SafetyProperty.LOG_MATCHING);
            assertThat(violation.description()).isEqualTo("conflicting contents for entry 1 in term 2");
            assertThat(violation.first().from()).isEqualTo(new MemberId(A));
            assertThat(violation.first().term()).isEqualTo(2);
            assertThat(violation.second().from()).isEqualTo(new MemberId(B));
        });
    }

    @Test
    void shouldReferToWitnessesOnlyForEntryWithoutData() {
        saw(append(A, B, 2, 0, 0, entry(1, 2, "x")));
        saw(append(A, C, 2, 0, 0, entry(1, 2, "")));

        assertThat(violations).singleElement().satisfies(violation -> {
            assertThat(violation.first().toString()).doesNotContain("Witnesses");
            assertThat(violation.second().toString()).contains("no data", "\"Witnesses\" in docs/guides/");
        });
    }

    @Test
    void shouldDetectDifferentEntryTypeAtSameIndexAndTerm() {
        saw(append(A, B, 2, 0, 0, entry(1, 2, "x")));
        saw(append(
                A,
                C,
                2,
                0,
                0,
                entry(1, 2, "x").toBuilder().setType(EntryType.EntryConfChange).build()));

        assertViolation(SafetyProperty.LOG_MATCHING, "conflicting contents for entry 1 in term 2");
    }

    @Test
    void shouldDetectDivergenceBeforeMatchingEntry() {
        saw(append(A, B, 4, 1, 2, entry(2, 4, "x")));
        saw(append(A, C, 4, 1, 3, entry(2, 4, "x")));

        assertThat(violations)
                .extracting(SafetyViolation::description)
                .contains("logs diverge before entry 2 (term 4)");
    }

    /** etcd encodes empty entry data as either an absent or an empty field. */
    @Test
    void shouldTreatAbsentAndEmptyDataAsEqual() {
        saw(append(A, B, 2, 0, 0, Entry.newBuilder().setIndex(1).setTerm(2).build()));
        saw(append(A, C, 2, 0, 0, entry(1, 2, "")));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldAllowZeroTermForCompactedEntry() {
        saw(append(A, B, 4, 7, 3, entry(8, 4, "x")));
        saw(append(A, C, 4, 7, 0, entry(8, 4, "x")));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldDetectLeaderOverwritingOwnEntry() {
        saw(append(A, B, 4, 1, 1, entry(2, 2, "x")));
        saw(append(A, C, 4, 1, 1, entry(2, 4, "y")));

        assertViolation(SafetyProperty.LEADER_APPEND_ONLY, "the leader of term 4 changed entry 2 in its own log");
    }

    @Test
    void shouldAllowNewLeaderToOverwriteUncommittedEntry() {
        saw(append(A, B, 2, 1, 1, entry(2, 2, "x")).setCommit(1));
        saw(append(B, C, 3, 1, 1, entry(2, 3, "y")).setCommit(2));
        // A delayed duplicate.
        saw(append(A, B, 2, 1, 1, entry(2, 2, "x")).setCommit(1));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldDetectLossOfCommittedEntry() {
        saw(append(A, B, 2, 1, 1, entry(2, 2, "x")).setCommit(1));
        saw(heartbeat(A, B, 2, 2));
        saw(append(B, C, 3, 1, 1, entry(2, 3, "y")));

        assertViolation(
                SafetyProperty.LEADER_COMPLETENESS,
                "entry 2 (term 2) was committed in term 2 or earlier, but the leader of term 3 has a"
                        + " conflicting entry");
    }

    @Test
    void shouldDetectLostEntryWhenCommitIsObservedFirst() {
        saw(heartbeat(A, B, 2, 2));
        saw(append(A, B, 2, 1, 1, entry(2, 2, "x")).setCommit(1));
        saw(append(B, C, 3, 1, 1, entry(2, 3, "y")));

        assertThat(violations)
                .extracting(SafetyViolation::property)
                .containsExactly(SafetyProperty.LEADER_COMPLETENESS);
    }

    @Test
    void shouldDetectLostEntryWhenCommitIsObservedLate() {
        saw(append(B, C, 3, 1, 1, entry(2, 3, "y")));
        saw(append(A, B, 2, 1, 1, entry(2, 2, "x")).setCommit(2));

        assertThat(violations)
                .extracting(SafetyViolation::property)
                .containsExactly(SafetyProperty.LEADER_COMPLETENESS);
    }

    @Test
    void shouldDetectLossOfSnapshottedEntry() {
        saw(snapshot(A, B, 2, 7, 2));
        saw(append(B, C, 3, 7, 1, entry(8, 3, "y")));

        assertThat(violations)
                .extracting(SafetyViolation::property)
                .containsExactly(SafetyProperty.LEADER_COMPLETENESS);
    }

    @Test
    void shouldSkipAndCountOnlyMarkedMessages() {
        saw(grant(C, A, 5));
        saw(grant(C, B, 5).setContext(ByteString.copyFromUtf8("call 7 Unchecked")));
        assertThat(checker.report()).isEqualTo(new SafetyReport(2, 1, 1, 0, List.of()));

        saw(grant(C, B, 5));

        assertViolation(SafetyProperty.SINGLE_VOTE, "member c voted twice in term 5, for a and for b");
    }

    @Test
    void shouldCompareLaterEntriesWhenLogStartsAtZero() {
        saw(append(A, B, 1, 0, 0, entry(0, 0, "members"), entry(1, 1, "x")));
        saw(append(A, C, 1, 0, 0, entry(1, 1, "y")));

        assertViolation(SafetyProperty.LOG_MATCHING, "conflicting contents for entry 1 in term 1");
    }

    private static Message.Builder snapshot(long from, long to, long term, long index, long logTerm) {
        return message(MessageType.MsgSnap, from, to, term)
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(
                                SnapshotMetadata.newBuilder().setIndex(index).setTerm(logTerm)));
    }

    /** The leader of term 2 sent an entry, but the leader of term 4 commits a different one at that index. */
    @Test
    void shouldNotApplyCommitIndexToEntriesFromOtherLeaders() {
        saw(append(A, B, 2, 1, 1, entry(2, 2, "x")).setCommit(1));
        saw(heartbeat(B, C, 4, 2));
        saw(append(B, C, 4, 1, 1, entry(2, 3, "y")));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldAllowStaleCommitIndex() {
        saw(append(A, B, 2, 9, 2).setCommit(9));
        nowMillis += LONG_AFTER;
        saw(append(A, B, 2, 9, 2).setCommit(9));
        saw(append(A, B, 2, 9, 2).setCommit(8));

        assertThat(violations).isEmpty();
    }

    private void elect(long leader, long term, long... voters) {
        for (long voter : voters) {
            saw(vote(leader, voter, term));
            saw(grant(voter, leader, term));
        }
    }

    @Test
    void shouldAllowCommitOfUnobservedEntry() {
        elect(A, 2, B, C);
        saw(append(A, B, 2, 1, 1, entry(2, 2, "x")).setCommit(3));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldAllowDelayedMessageFromEarlierTerm() {
        saw(message(MessageType.MsgAppResp, A, B, 7));
        nowMillis += LONG_AFTER;
        saw(message(MessageType.MsgAppResp, A, B, 7));
        saw(vote(A, B, 3));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldDetectTermRegressionInVoteRequest() {
        saw(vote(A, B, 7).setIndex(5).setLogTerm(7));

        assertViolation(
                SafetyProperty.CURRENT_TERM,
                "member a campaigned for term 7, although its log already has an entry from term 7");
    }

    @Test
    void shouldDetectTermRegressionInAppend() {
        saw(append(A, B, 6, 1, 1, entry(2, 7, "x")));

        assertViolation(
                SafetyProperty.CURRENT_TERM,
                "member a sent an entry from term 7 as the leader of term 6; it may have kept replicating"
                        + " after it was deposed, or lost its term");
    }

    @Test
    void shouldCountRepeatedViolationOnce() {
        saw(heartbeat(A, C, 2, 0));
        for (int i = 0; i < 1_000; i++) {
            saw(heartbeat(B, C, 2, 0));
        }

        assertThat(checker.report().messages()).isEqualTo(1_001);
        assertThat(checker.report().count()).isEqualTo(1);
        assertThat(checker.report().violations()).isEqualTo(violations).hasSize(1);
    }

    @Test
    void shouldRetainOnlyEarliestViolations() {
        for (int term = 2; term < 502; term++) {
            saw(heartbeat(A, C, term, 0));
            saw(heartbeat(B, C, term, 0));
        }

        assertThat(violations).hasSize(500);
        assertThat(checker.report().count()).isEqualTo(500);
        assertThat(checker.report().violations()).isEqualTo(violations.subList(0, Violations.MAX_KEPT));
    }

    @Test
    void shouldClearHistoryWhenReset() {
        saw(heartbeat(A, C, 2, 0));
        saw(heartbeat(B, C, 2, 0));
        checker.forget();
        saw(heartbeat(B, C, 2, 0));

        assertThat(checker.report()).isEqualTo(new SafetyReport(1, 1, 0, 0, List.of()));
        assertThat(violations).hasSize(1);
    }

    @Test
    void shouldIgnoreEvictedEntries() {
        saw(append(A, B, 2, 0, 0, entry(1, 2, "x")));
        saw(append(A, B, 2, 99_999, 2, entry(100_000, 2, "z")));
        saw(append(A, C, 2, 0, 0, entry(1, 2, "y")));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldEvictOldestEntriesWhenEveryEntryHasItsOwnTerm() {
        for (long i = 1; i <= 9_000; i++) {
            saw(append(A, B, i + 1, i, 1).setCommit(i));
        }
        saw(append(A, B, 9_001, 1, 2));
        assertThat(violations).isEmpty();

        saw(append(A, B, 9_001, 9_000, 2));
        assertThat(violations)
                .extracting(SafetyViolation::property)
                .containsExactly(SafetyProperty.LEADER_COMPLETENESS);
    }

    /** Extreme values must not cause an exception or a long loop. */
    @Test
    void shouldTolerateExtremeFieldValues() {
        saw(append(A, B, Long.MAX_VALUE, Long.MAX_VALUE - 1, 5, entry(Long.MAX_VALUE, 5, "x"))
                .setCommit(Long.MAX_VALUE));
        saw(append(A, B, Long.MAX_VALUE, 0, 0, entry(1, 5, "x")).setCommit(Long.MAX_VALUE));
        saw(append(A, B, 3, -5, -5, entry(-4, -5, "x")).setCommit(-1));
        saw(heartbeat(0, 0, 3, 5));
        saw(snapshot(A, B, -1, -1, -1));
        saw(Message.newBuilder());

        assertThat(checker.report().messages()).isEqualTo(6);
    }

    @Test
    void shouldRejectZeroEntryLimit() {
        assertThatThrownBy(() -> new SafetyChecker(0, violations::add)).hasMessage("entries must be positive: 0");
    }

    @Test
    void shouldAcceptSeveralVotesAndLeadersWhenTermIsShared() {
        saw(vote(A, C, 2).setVote(A));
        saw(grant(C, A, 2).setVote(A));
        saw(grant(C, B, 2).setVote(B));
        saw(grant(A, B, 2).setVote(B));
        saw(append(A, C, 2, 1, 1, entry(2, 2, "a")).setVote(A));
        saw(append(B, C, 2, 1, 1, entry(2, 2, "b")).setVote(B).setCommit(2));
        saw(append(A, C, 2, 1, 1, entry(2, 2, "a")).setVote(A));
        saw(append(C, A, 3, 1, 1, entry(2, 2, "b")).setVote(C));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldAcceptEntryOfUnobservedLeaderWhenTermIsShared() {
        saw(append(A, C, 2, 1, 1, entry(2, 2, "a")).setVote(A));
        saw(append(C, A, 3, 2, 2).setVote(C).setCommit(2));
        saw(append(C, A, 3, 1, 1, entry(2, 2, "b")).setVote(C));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldReportLostEntryWhenLeadersOfSharedTermCommitDifferentEntries() {
        saw(append(A, C, 2, 1, 1, entry(2, 2, "a")).setVote(A).setCommit(2));
        saw(append(B, C, 2, 1, 1, entry(2, 2, "b")).setVote(B).setCommit(2));

        assertThat(violations)
                .extracting(SafetyViolation::property)
                .containsExactly(SafetyProperty.LEADER_COMPLETENESS);
    }

    private void leadsGroup(long group, long replica) {
        checker.saw(
                group,
                Message.newBuilder()
                        .setType(MessageType.MsgHeartbeat)
                        .setFrom(replica)
                        .setTo(9)
                        .setTerm(5)
                        .build(),
                0);
    }

    @Test
    void shouldBlameReplicaInGroup() {
        checker.saw(5, grant(1, A, 2).build(), 0);
        checker.saw(5, grant(1, B, 2).build(), 0);

        assertThat(violations)
                .singleElement()
                .extracting(SafetyViolation::description)
                .asString()
                .startsWith("in group 5, replica 1 voted twice");
    }

    @Test
    void shouldEvictLeastRecentlyActiveGroup() {
        for (long group = 0; group <= MAX_GROUPS + 1; group++) {
            leadsGroup(group, 1 + group % 2);
        }
        assertThat(violations).isEmpty();

        leadsGroup(2, 3);
        leadsGroup(3, 3);
        leadsGroup(0, 3);
        leadsGroup(1, 3);

        assertThat(violations).extracting(SafetyViolation::group).containsExactly(2L, 3L, 0L);
    }

    @Test
    void shouldEvictGroupsWhenVotesExceedSizeLimit() {
        leadsGroup(1, A);
        for (long group = 2; group < 200; group++) {
            for (int i = 0; i < 8 * 64; i++) {
                checker.saw(group, vote(1 + (i % 64), B, 2 + (i / 64)).build(), 0);
            }
        }
        leadsGroup(1, B);
        assertThat(violations).isEmpty();

        checker.saw(199, grant(64, B, 9).build(), 0);
        assertThat(violations).extracting(SafetyViolation::group).containsExactly(199L);
    }

    @Test
    void shouldRetainAllGroupsWhenTheirLogsAreFull() {
        for (long group = 1; group <= MAX_GROUPS; group++) {
            for (long voter = 1; voter <= 4; voter++) {
                checker.saw(group, grant(voter, A, 5).build(), 0);
            }
            for (long index = 1; index < 640; index += 32) {
                checker.saw(
                        group, append(A, 1 + ((index / 32) % 4), 5, index, 5).build(), 0);
            }
        }
        leadsGroup(1, B);

        assertThat(violations).extracting(SafetyViolation::group).containsExactly(1L);
    }

    @Test
    void shouldRetainFewerTermsWhenHeapIsSmall() {
        for (long term = 1; term <= 257; term++) {
            saw(heartbeat(A, C, term, 0));
        }
        saw(heartbeat(B, C, 1, 0));
        saw(heartbeat(B, C, 2, 0));

        assertViolation(SafetyProperty.ELECTION_SAFETY, "term 2 has two leaders, a and b");
    }

    @Test
    void shouldBeInconclusiveUntilAnyMessageIsChecked() {
        saw(heartbeat(A, B, 0, 0));
        saw(heartbeat(A, B, 2, 0).setType(MessageType.MsgProp));
        assertThat(checker.report().isInconclusive()).isTrue();

        saw(heartbeat(A, B, 2, 0));
        assertThat(checker.report().isInconclusive()).isFalse();
    }

    @Test
    void shouldCountRequestAsVoteAcrossRestartOnlyIfCandidateLeads() {
        List<SafetyViolation> found = new ArrayList<>();
        SafetyChecker restarting = new SafetyChecker(1, found::add);
        Message.Builder message = Message.newBuilder().setFrom(1).setTo(2).setTerm(5);

        restarting.saw(message.setType(MessageType.MsgVote).build(), 0);
        restarting.restarted(new MemberId(1));
        restarting.saw(message.setType(MessageType.MsgVoteResp).build(), 0);
        assertThat(found).isEmpty();

        restarting.saw(message.setTerm(6).setType(MessageType.MsgVote).build(), 0);
        restarting.saw(message.setType(MessageType.MsgHeartbeat).build(), 0);
        restarting.restarted(new MemberId(1));
        restarting.saw(message.setType(MessageType.MsgVoteResp).build(), 0);
        assertThat(found).extracting(SafetyViolation::property).containsExactly(SafetyProperty.SINGLE_VOTE);
    }
}
