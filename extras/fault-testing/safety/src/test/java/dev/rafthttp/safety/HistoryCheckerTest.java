package dev.rafthttp.safety;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static dev.rafthttp.raftpb.MessageType.MsgVoteResp;
import static dev.rafthttp.safety.SafetyProperty.COMMIT_QUORUM;
import static dev.rafthttp.safety.SafetyProperty.CONSISTENCY_CHECK;
import static dev.rafthttp.safety.SafetyProperty.CURRENT_LEADER;
import static dev.rafthttp.safety.SafetyProperty.DURABLE_LOG;
import static dev.rafthttp.safety.SafetyProperty.DURABLE_TERM;
import static dev.rafthttp.safety.SafetyProperty.ELECTION_QUORUM;
import static dev.rafthttp.safety.SafetyProperty.ELECTION_RESTRICTION;
import static dev.rafthttp.safety.SafetyProperty.STATE_MACHINE_SAFETY;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.HistoryChecker.Start;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each rule has histories that violate it, and legal ones that differ as little as possible. */
class HistoryCheckerTest {
    private static final long A = 0xa;
    private static final long B = 0xb;
    private static final long C = 0xc;
    private static final long D = 0xd;
    private static final long E = 0xe;

    private final List<SafetyViolation> violations = new ArrayList<>();
    private final HistoryChecker checker = new HistoryChecker(ids(A, B, C, D, E), violations::add);
    private List<Long> voters = List.of(A, B, C);

    /** After the bootstrap entry 1, a is elected for term 2 and sends entries 2 and 3, which only b receives. */
    @BeforeEach
    void electFirstLeader() {
        voters.forEach(member -> connect(member, Start.UNKNOWN));
        elect(A, 2, at(1, 1), B, C);
        deliver(append(A, B, 2, at(1, 1), 2, 2).setCommit(1));
    }

    // election-quorum

    @Test
    void shouldReportLeaderThatCountsVoteOfEarlierTerm() {
        elect(B, 3, at(3, 2), C);
        campaign(B, 4, at(3, 2));
        send(message(MsgHeartbeat, B, C, 4));

        assertViolated(ELECTION_QUORUM, "b leads term 4 with 1 of the 2 votes");
    }

    @Test
    void shouldReportLeaderWhoseVoteWasLost() {
        campaign(B, 3, at(3, 2), C);
        send(message(MsgVoteResp, C, B, 3));
        send(message(MsgHeartbeat, B, C, 3));

        assertViolated(ELECTION_QUORUM, "b leads term 3");
    }

    @Test
    void shouldReportLeaderThatCountsVoteTwice() {
        voters = List.of(A, B, C, D, E);
        showVoters(D, E);
        elect(B, 3, at(3, 2), C, C);
        send(message(MsgHeartbeat, B, C, 3));

        assertViolated(ELECTION_QUORUM, "2 of the 3 votes");
    }

    @Test
    void shouldAcceptLeaderWhoseMessageLeavesAfterItsNextRequest() {
        elect(B, 3, at(3, 2), C);
        campaign(B, 4, at(3, 2));
        send(message(MsgHeartbeat, B, C, 3));

        assertLegal(ELECTION_QUORUM);
    }

    @Test
    void shouldCountUncheckedVoteWithStaleTerm() {
        campaign(B, 3, at(3, 2), C);
        deliver(unchecked(message(MsgVoteResp, C, B, 2)));
        send(message(MsgHeartbeat, B, C, 3));

        assertLegal(ELECTION_QUORUM);
    }

    @Test
    void shouldCountVotesThatEachStateVotersPreviousTerm() {
        campaign(B, 3, at(3, 2), C);
        send(message(MsgVoteResp, C, B, 2));
        campaign(B, 4, at(3, 2), C);
        deliver(message(MsgVoteResp, C, B, 3));
        send(message(MsgHeartbeat, B, C, 4));

        assertLegal(ELECTION_QUORUM);
    }

    @Test
    void shouldNotCountMemberAsVoterThatOnlyRejectsOrIgnoresRequests() {
        voters = List.of(A, B, C, D, E);
        campaign(B, 3, at(3, 2), C, D, E);
        deliver(message(MsgVoteResp, D, B, 3).setReject(true));
        deliver(message(MsgVoteResp, C, B, 3));

        send(message(MsgHeartbeat, B, C, 3));

        assertLegal(ELECTION_QUORUM);
    }

    @Test
    void shouldNotCountDeclaredLearnerThatGrantsVotes() {
        voters = List.of(A, B, C, D);
        checker.statedMembership(new MemberId(B), ids(A, B, C), ids(D));
        campaign(B, 3, at(3, 2), C, D);
        send(message(MsgVoteResp, D, B, 3));
        deliver(message(MsgVoteResp, C, B, 3));

        send(message(MsgHeartbeat, B, C, 3));

        assertLegal(ELECTION_QUORUM);
    }

    @Test
    void shouldReferToMembershipChangesWhenLeaderLacksVotes() {
        voters = List.of(A, B, C, D);
        showVoters(D);
        elect(B, 3, at(3, 2), C);

        send(message(MsgHeartbeat, B, C, 3));

        assertViolated(ELECTION_QUORUM, "2 of the 3 votes");
        assertThat(violations.get(0).second().toString()).contains("\"Membership changes\" in docs/guides/");
    }

    @Test
    void shouldAcceptSmallerQuorumWhenLeaderHasStatedUnsentRemoval() {
        voters = List.of(A, B, C, D);
        showVoters(D);
        campaign(B, 3, at(3, 2));
        checker.statedMembership(new MemberId(B), ids(A, B, C), ids());
        elect(B, 4, at(3, 2), C);

        send(message(MsgHeartbeat, B, C, 4));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldWithholdOnlyVoteThatMayRespondToEarlierTerm() {
        campaign(A, 3, at(3, 2), C);
        campaign(B, 4, at(3, 2), C);
        campaign(A, 4, at(3, 2), C);
        send(message(MsgVoteResp, C, A, 4).setReject(true));

        assertThat(send(message(MsgVoteResp, C, A, 4))).isFalse();
        assertThat(send(message(MsgVoteResp, C, B, 4))).isTrue();
    }

    @Test
    void shouldWithholdVoteThatLeavesAfterLaterAcknowledgements() {
        campaign(C, 3, at(1, 1), B);
        elect(A, 4, at(3, 2), B);
        replicate(append(A, B, 4, at(3, 2), 4));
        replicate(append(A, B, 4, at(4, 4), 4));

        assertThat(send(message(MsgVoteResp, B, C, 4))).isFalse();
    }

    @Test
    void shouldWithholdVoteThatStatesVotersPreviousTerm() {
        elect(A, 3, at(3, 2), C);
        campaign(B, 4, at(3, 2), C);

        assertThat(send(message(MsgVoteResp, C, B, 3))).isFalse();
    }

    @Test
    void shouldAcceptVoteThatIsRepeatedAfterRestart() {
        elect(A, 3, at(3, 2), B);
        replicate(append(A, B, 3, at(3, 2), 3));
        announce(A, 3, 4);
        connect(B, Start.RECOVERED);
        Message request = message(MsgVote, A, B, 3).setIndex(3).setLogTerm(2).build();
        checker.delivered(new MemberId(A), Envelope.of(request), 0);

        send(message(MsgVoteResp, B, A, 3));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldTakeRequestAsIgnoredAfterTwoLaterWrites() {
        campaign(C, 3, at(1, 1), B);
        elect(A, 4, at(3, 2), B);
        replicate(append(A, B, 4, at(3, 2), 4));
        replicate(append(A, B, 4, at(4, 4), 4));
        campaign(C, 5, at(5, 4), B);

        assertThat(send(message(MsgVoteResp, B, C, 5))).isTrue();
    }

    // commit-quorum

    @Test
    void shouldReportCommitBeyondAcknowledgements() {
        deliver(ack(B, A, 2, 2));
        announce(A, 2, 3);

        assertViolated(COMMIT_QUORUM, "a committed entry 3, which no majority has acknowledged");
        assertThat(violations.get(0).first().says()).isEqualTo("a majority has entry 2, but no later one");
    }

    @Test
    void shouldReportCommitThatNeedsLearnersReplica() {
        checker.statedMembership(new MemberId(A), ids(A, B, C), ids(D));
        checker.statedMembership(new MemberId(D), ids(A, B, C, D), ids());
        replicate(append(A, D, 2, at(1, 1), 2, 2));

        announce(A, 2, 3);

        assertViolated(COMMIT_QUORUM, "committed entry 3, which no majority has acknowledged");
    }

    @Test
    void shouldCountReplicasOfPromotedLearners() {
        checker.statedMembership(new MemberId(A), ids(A, B, C), ids(D, E));
        checker.statedMembership(new MemberId(A), ids(A, B, C, D), ids(E));
        replicate(append(A, D, 2, at(1, 1), 2, 2));
        replicate(append(A, E, 2, at(1, 1), 2, 2));

        announce(A, 2, 3);

        assertLegal(COMMIT_QUORUM);
    }

    @Test
    void shouldReportCommitOfEarlierTermsEntry() {
        elect(A, 3, at(3, 2), B);
        replicate(append(A, B, 3, at(3, 2)));
        announce(A, 3, 3);

        assertViolated(COMMIT_QUORUM, "figure 8");
    }

    @Test
    void shouldAcceptCommitOfEarlierTermsEntryThatAllVotersHave() {
        elect(A, 3, at(3, 2), B);
        replicate(append(A, B, 3, at(3, 2)));
        replicate(append(A, C, 3, at(1, 1), 2, 2));
        announce(A, 3, 3);

        assertLegal(COMMIT_QUORUM);
    }

    @Test
    void shouldAcceptCommitThatIsFirstAnnouncedInLaterTerm() {
        deliver(ack(B, A, 2, 3));
        elect(A, 3, at(3, 2), B);
        announce(A, 3, 3);

        assertLegal(COMMIT_QUORUM);
    }

    @Test
    void shouldAcceptCommitByHalfOfFourVoters() {
        voters = List.of(A, B, C, D);
        showVoters(D);
        elect(A, 3, at(3, 2), B, C);
        replicate(append(A, B, 3, at(3, 2), 3));
        announce(A, 3, 4);

        assertLegal(COMMIT_QUORUM);
    }

    @Test
    void shouldLetResponseWithoutIndexAcknowledgeOnlyWhatWasDelivered() {
        deliver(ack(B, A, 2, 0));
        announce(A, 2, 3);
        assertLegal(COMMIT_QUORUM);

        announce(A, 2, 4);
        assertViolated(COMMIT_QUORUM, "entry 4");
    }

    @Test
    void shouldAcceptAcknowledgementThatStatesFollowersPreviousTerm() {
        elect(B, 3, at(3, 2), C);
        deliver(append(B, A, 3, at(3, 2), 3));
        deliver(ack(A, B, 2, 4));
        announce(B, 3, 4);

        assertLegal(COMMIT_QUORUM);
    }

    // election-restriction

    @ParameterizedTest
    @CsvSource({"2, 2", "9, 1"})
    void shouldReportVoteForLogThatLacksCommittedEntry(long index, long term) {
        commit(3);
        elect(C, 3, at(index, term), B);

        assertViolated(ELECTION_RESTRICTION, "b had acknowledged the committed entry 3 of term 2");
    }

    @Test
    void shouldAcceptVoteForLogThatLacksOnlyUnannouncedEntry() {
        commit(2);
        elect(C, 3, at(2, 2), B);

        assertLegal(ELECTION_RESTRICTION);
    }

    @Test
    void shouldAcceptVoteThatLeavesAfterAcknowledgementOfSameTerm() {
        commit(3);
        campaign(A, 3, at(3, 2), B, C);
        deliver(message(MsgVoteResp, C, A, 3));
        replicate(append(A, B, 3, at(3, 2), 3));
        announce(A, 3, 4);
        send(message(MsgVoteResp, B, A, 3));

        assertLegal(ELECTION_RESTRICTION);
    }

    // durable-log

    @ParameterizedTest
    @CsvSource({"MsgVote, 3, UNKNOWN", "MsgPreVote, 4, UNKNOWN", "MsgPreVote, 3, RECOVERED"})
    void shouldReportRequestThatLacksCommittedEntry(MessageType type, long term, Start start) {
        commit(3);
        connect(B, start);
        send(message(type, B, C, term).setIndex(2).setLogTerm(2));

        assertViolated(DURABLE_LOG, "b lost the committed entry 3");
    }

    @Test
    void shouldAcceptPreVoteThatMayPredateAcknowledgement() {
        deliver(ack(B, A, 2, 2));
        connect(B, Start.RECOVERED);
        commit(3);
        connect(B, Start.UNKNOWN);
        send(message(MsgPreVote, B, C, 3).setIndex(2).setLogTerm(2));

        assertLegal(DURABLE_LOG);
    }

    @Test
    void shouldAcceptLeaderThatLosesEntriesWhichItSentBeforeStoring() {
        commit(2);
        connect(A, Start.RECOVERED);
        campaign(A, 3, at(2, 2));
        campaign(B, 3, at(3, 2));

        assertLegal(DURABLE_LOG);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 1"})
    void shouldTakeResponseAsPromiseOnlyIfItCannotBeToEmptyAppend(int responses, int found) {
        deliver(append(A, B, 2, at(3, 2)));
        IntStream.range(0, responses).forEach(any -> send(ack(B, A, 2, 3)));
        replicate(append(A, C, 2, at(1, 1), 2, 2));
        announce(A, 2, 3);
        connect(B, Start.RECOVERED);

        campaign(B, 3, at(1, 1));

        assertThat(violations)
                .extracting(SafetyViolation::property)
                .hasSize(found)
                .isSubsetOf(DURABLE_LOG);
    }

    @Test
    void shouldReportLeaderThatLosesEntryWhichNeededItsReplica() {
        commit(3);
        connect(A, Start.RECOVERED);

        campaign(A, 3, at(1, 1));

        assertViolated(DURABLE_LOG, "a lost the committed entry 3 after it had counted its own replica");
    }

    @Test
    void shouldAcceptLeaderThatLosesEntryWhichEnoughFollowersHave() {
        replicate(append(A, C, 2, at(1, 1), 2, 2));
        commit(3);
        connect(A, Start.RECOVERED);

        campaign(A, 3, at(1, 1));

        assertThat(violations).isEmpty();
    }

    // durable-term

    @ParameterizedTest
    @EnumSource(names = {"NEW_PROCESS", "RECOVERED"})
    void shouldReportLowerTermAfterRestart(Start start) {
        elect(B, 5, at(3, 2), C);
        connect(C, start);
        campaign(C, 4, at(1, 1));

        assertViolated(DURABLE_TERM, "c had reached term 5, but used term 4");
    }

    @Test
    void shouldAcceptLowerTermAfterReconnectOrAfterMereRequest() {
        elect(B, 5, at(3, 2), C);
        connect(C, Start.UNKNOWN);
        campaign(C, 4, at(1, 1));
        connect(B, Start.RECOVERED);
        campaign(B, 3, at(3, 2));

        assertLegal(DURABLE_TERM);
    }

    // consistency-check

    @Test
    void shouldReportFollowerThatHasAnotherTermAtPreviousIndex() {
        overwriteEntry2();
        replicate(append(C, B, 4, at(2, 3), 4));

        assertViolated(CONSISTENCY_CHECK, "b acknowledged entry 3, but never received entry 2 of term 3");
    }

    @Test
    void shouldAcceptEntriesThatArrivedOutOfOrder() {
        overwriteEntry2();
        deliver(append(C, B, 4, at(2, 3), 4));
        deliver(append(C, B, 4, at(1, 1), 3));
        send(ack(B, C, 4, 3));

        assertLegal(CONSISTENCY_CHECK);
    }

    @Test
    void shouldAcceptEntriesThatWereWrittenOrReceivedInSnapshot() {
        commit(3);
        elect(B, 3, at(3, 2), C);
        replicate(append(B, A, 3, at(3, 2), 3));
        deliver(snapshot(B, C, 3));
        replicate(append(B, C, 3, at(3, 2), 3));

        assertLegal(CONSISTENCY_CHECK);
    }

    @Test
    void shouldNotTakeRequestForSnapshotChunkAsAcknowledgement() {
        commit(3);
        deliver(snapshot(A, C, 2));
        send(ack(C, A, 2, 3));
        send(ack(C, B, 2, 3));
        campaign(C, 3, at(1, 1));

        assertLegal(CONSISTENCY_CHECK);
    }

    @Test
    void shouldSuspendConsistencyCheckOnlyForRecipientOfUncheckedEntries() {
        deliver(unchecked(message(MsgSnap, A, C, 2)));
        deliver(ack(C, A, 2, 4));
        announce(A, 2, 4);
        send(ack(B, A, 2, 4));

        assertViolated(CONSISTENCY_CHECK, "b acknowledged entry 4");
        assertSuspended("cannot be read");
    }

    @Test
    void shouldAcceptEntriesWhenGapsExceedLimit() {
        int gaps = 3 * IndexRanges.MAX_RANGES;
        IntStream.range(0, gaps).forEach(i -> deliver(append(A, B, 2, at(4 + 2L * i, 2), 2)));
        IntStream.range(0, gaps).forEach(i -> replicate(append(A, B, 2, at(3 + 2L * i, 2), 2)));

        assertLegal(CONSISTENCY_CHECK);
    }

    @Test
    void shouldAcceptLaterTermsEntryFromDeposedLeader() {
        replicate(unchecked(append(A, B, 2, at(3, 2), 3)));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldReportFollowerThatAcceptsEmptyAppendBeyondItsLog() {
        replicate(append(A, C, 2, at(3, 2)));

        assertViolated(CONSISTENCY_CHECK, "c acknowledged entry 3, but never received entry 2 of term 2");
    }

    @Test
    void shouldAcceptEmptyAppendThatMatches() {
        replicate(append(A, B, 2, at(3, 2)));

        assertLegal(CONSISTENCY_CHECK);
    }

    @Test
    void shouldAcceptResponseThatMayBeToEmptyAppendOfEarlierTerm() {
        deliver(append(A, B, 2, at(3, 2)));
        elect(A, 3, at(1, 1), C);
        deliver(append(A, B, 3, at(1, 1), 3));

        send(ack(B, A, 3, 3));

        assertThat(violations).isEmpty();
    }

    // current-leader

    @ParameterizedTest
    @ValueSource(longs = {A, C})
    void shouldAcceptAcknowledgementThatStatesTermAfterSlowWrite(long successor) {
        elect(successor, 3, at(1, 1), successor == A ? C : A);
        deliver(append(successor, B, 3, at(1, 1), 3));

        send(ack(B, A, 3, 3));

        assertThat(violations).isEmpty();
    }

    @Test
    void shouldReportAcknowledgementOfEntryThatArrivedAfterLaterVote() {
        elect(B, 3, at(3, 2), C);
        replicate(append(A, C, 2, at(1, 1), 2));

        assertViolated(CURRENT_LEADER, "received that entry only in term 3");
    }

    @Test
    void shouldAcceptLateAcknowledgementAndResponseToStaleLeader() {
        deliver(append(A, C, 2, at(1, 1), 2));
        elect(B, 3, at(3, 2), C);
        deliver(append(A, C, 2, at(1, 1), 2, 2));
        send(ack(C, A, 3, 0));
        send(ack(C, A, 2, 2));

        assertLegal(CURRENT_LEADER);
    }

    // state-machine-safety

    @ParameterizedTest
    @ValueSource(longs = {A, B})
    void shouldReportTwoDigestsForOneIndex(long member) {
        checker.applied(new MemberId(A), 2, "one", 0);
        checker.applied(new MemberId(member), 3, "other", 0);
        checker.applied(new MemberId(member), 2, "one", 0);
        assertLegal(STATE_MACHINE_SAFETY);

        checker.applied(new MemberId(member), 2, "other", 0);

        assertViolated(STATE_MACHINE_SAFETY, "applied entry 2 with different digests");
    }

    @Test
    void shouldForgetOldestDigests() {
        LongStream.rangeClosed(0, AppliedDigests.MAX_INDEXES)
                .forEach(index -> checker.applied(new MemberId(A), index, "one", 0));
        checker.applied(new MemberId(B), 0, "other", 0);
        checker.applied(new MemberId(B), 1, "other", 0);

        assertViolated(STATE_MACHINE_SAFETY, "entry 1");
    }

    // Premises.

    @Test
    void shouldSuspendNothingForBootstrapEntriesOrReplayedMemberships() {
        replicate(configuration(append(A, C, 2, at(0, 0), 1)));
        connect(A, Start.RECOVERED);
        checker.statedMembership(new MemberId(A), ids(A), ids());
        checker.statedMembership(new MemberId(A), ids(A, B, C), ids());
        commit(3);

        assertLegal(COMMIT_QUORUM);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSuspendOnlyQuorumsWhenVotersChange(boolean isStated) {
        if (isStated) {
            checker.statedMembership(new MemberId(A), ids(A), ids());
        } else {
            send(configuration(append(A, C, 2, at(3, 2), 2)));
        }
        announce(A, 2, 4);
        send(ack(B, A, 2, 4));

        assertViolated(CONSISTENCY_CHECK, "b acknowledged entry 4");
        assertSuspended("the voters changed");
    }

    @Test
    void shouldAcceptMemberThatReturnsEmptyAfterMembershipChange() {
        commit(3);
        send(configuration(append(A, C, 2, at(3, 2), 2)));
        connect(B, Start.NEW_PROCESS);
        campaign(B, 1, at(0, 0));
        campaign(B, 3, at(0, 0));

        assertThat(violations).isEmpty();
        assertSuspended("when it reconnected");
    }

    @Test
    void shouldTrustLeaderThatWasElectedBeforeHistory() {
        replicate(append(D, E, 9, at(70, 9), 9).setCommit(70));

        assertThat(violations).isEmpty();
        assertSuspended("election was not seen");
    }

    @Test
    void shouldSuspendRulesWhenSecondGroupAppears() {
        checker.sent(
                new MemberId(A),
                new Envelope(new MemberId(B), 7, message(MsgHeartbeat, A, B, 2).build()),
                0);
        announce(A, 2, 3);

        assertThat(violations).isEmpty();
        assertSuspended("second Raft group");
    }

    @Test
    void shouldSuspendRulesWhenUnobservedMemberTakesPart() {
        deliver(ack(0xf, A, 2, 3));
        announce(A, 2, 3);

        assertThat(violations).isEmpty();
        assertSuspended("outside the test cluster");
    }

    @Test
    void shouldAcceptCommitsOfEvictedTerm() {
        LongStream.range(3, 3 + Elections.MAX_TERMS).forEach(term -> campaign(C, term, at(1, 1)));
        commit(3);
        elect(B, 1_000, at(3, 2), C);
        announce(B, 1_000, 3);

        assertThat(violations).isEmpty();
        assertSuspended("before the last 256");
    }

    /** Member c writes its own entry 2 in term 3, and is then elected for term 4. */
    private void overwriteEntry2() {
        elect(C, 3, at(1, 1), A);
        send(append(C, B, 3, at(1, 1), 3));
        elect(C, 4, at(2, 3), A);
    }

    /** Member b acknowledges entry 3, and the first leader announces a commit index. */
    private void commit(long index) {
        deliver(ack(B, A, 2, 3));
        announce(A, 2, index);
    }

    private void announce(long leader, long term, long commit) {
        send(message(MsgHeartbeat, leader, C, term).setCommit(commit));
    }

    /** Sends a vote request to each voter, of which only some receive it. */
    private void campaign(long candidate, long term, LogPosition last, long... recipients) {
        Message.Builder request =
                message(MsgVote, candidate, 0, term).setIndex(last.index()).setLogTerm(last.term());
        voters.stream().filter(voter -> voter != candidate).forEach(voter -> send(request.setTo(voter)));
        LongStream.of(recipients).forEach(voter -> deliver(request.setTo(voter)));
    }

    private void elect(long candidate, long term, LogPosition last, long... supporters) {
        campaign(candidate, term, last, supporters);
        LongStream.of(supporters).forEach(voter -> deliver(message(MsgVoteResp, voter, candidate, term)));
    }

    private void replicate(Message.Builder append) {
        deliver(append);
        deliver(ack(append.getTo(), append.getFrom(), append.getTerm(), append.getIndex() + append.getEntriesCount()));
    }

    /** Lets members grant a vote that nobody has requested. */
    private void showVoters(long... members) {
        LongStream.of(members).forEach(member -> send(message(MsgVoteResp, member, A, 2)));
    }

    private boolean send(Message.Builder message) {
        return checker.sent(new MemberId(message.getFrom()), Envelope.of(message.build()), 0);
    }

    private void deliver(Message.Builder message) {
        send(message);
        checker.delivered(new MemberId(message.getFrom()), Envelope.of(message.build()), 0);
    }

    private void connect(long member, Start start) {
        checker.connected(new MemberId(member), start);
    }

    private static Message.Builder message(MessageType type, long from, long to, long term) {
        return Message.newBuilder().setType(type).setFrom(from).setTo(to).setTerm(term);
    }

    private static Message.Builder append(long from, long to, long term, LogPosition previous, long... entryTerms) {
        Message.Builder append =
                message(MsgApp, from, to, term).setIndex(previous.index()).setLogTerm(previous.term());
        for (int i = 0; i < entryTerms.length; i++) {
            append.addEntriesBuilder().setIndex(previous.index() + 1 + i).setTerm(entryTerms[i]);
        }
        return append;
    }

    private static Message.Builder configuration(Message.Builder append) {
        append.getEntriesBuilder(0).setType(EntryType.EntryConfChange);
        return append;
    }

    /** Returns a snapshot of the first three entries. */
    private static Message.Builder snapshot(long from, long to, long term) {
        Message.Builder message = message(MsgSnap, from, to, term);
        message.getSnapshotBuilder().getMetadataBuilder().setIndex(3).setTerm(2);
        return message;
    }

    private static Message.Builder ack(long from, long to, long term, long index) {
        return message(MsgAppResp, from, to, term).setIndex(index);
    }

    private static Message.Builder unchecked(Message.Builder message) {
        return message.setContext(ByteString.copyFromUtf8("Unchecked"));
    }

    private static LogPosition at(long index, long term) {
        return new LogPosition(index, term);
    }

    private static Set<MemberId> ids(long... ids) {
        return LongStream.of(ids).mapToObj(MemberId::new).collect(Collectors.toSet());
    }

    private void assertViolated(SafetyProperty rule, String text) {
        assertThat(violations).extracting(SafetyViolation::property).containsExactly(rule);
        assertThat(violations.get(0).description()).contains(text, "Raft paper");
    }

    private void assertLegal(SafetyProperty evaluated) {
        assertThat(violations).isEmpty();
        assertThat(checker.report().suspensions()).isEmpty();
        assertThat(checker.report().evaluations().get(evaluated)).isPositive();
    }

    private void assertSuspended(String reason) {
        assertThat(checker.report().coverage()).containsSubsequence("suspended: ", reason);
    }
}
