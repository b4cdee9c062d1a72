package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeatResp;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgPreVoteResp;
import static dev.rafthttp.raftpb.MessageType.MsgProp;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static dev.rafthttp.raftpb.MessageType.MsgVoteResp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.raft.RaftStatus.Election;
import dev.rafthttp.admin.raft.RaftStatus.Follower;
import dev.rafthttp.admin.raft.RaftStatus.Groups;
import dev.rafthttp.admin.raft.RaftStatus.Lag;
import dev.rafthttp.admin.raft.RaftStatus.Leaderless;
import dev.rafthttp.admin.raft.RaftStatus.Quorum;
import dev.rafthttp.admin.raft.RaftStatus.State;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RaftObserverTest extends ObserverFixture {

    private static Follower follower(MemberId member, boolean responding, long match, long entries, double seconds) {
        return new Follower(member, responding, Optional.of(match), Optional.of(entries), Optional.of(seconds));
    }

    private Election election() {
        assertThat(observer.status().elections()).hasSize(1);
        return observer.status().elections().get(0);
    }

    @Test
    void shouldReportUnknownStateWhenMessagesRevealNoRaftState() {
        send(B, A, message(MsgProp, 0));
        send(A, B, message(MsgHeartbeat, -1));

        assertThat(Documents.line(Documents.object(observer.status())))
                .endsWith(",\"state\":\"unknown\",\"uninterpreted\":2,\"followers\":[],\"unreachable\":[],"
                        + "\"withoutNode\":[],\"elections\":[],\"outages\":[],\"snapshots\":[]}");
    }

    @Test
    void shouldReportLeaderTermAndCommitRate() {
        for (int index = 1_000; index <= 1_100; index++) {
            pass(100);
            commit(0, A, 7, index, B, C);
        }

        RaftStatus status = observer.status();
        assertThat(status.leader()).contains(A);
        assertThat(status.term()).contains(7L);
        assertThat(status.commit()).contains(1_100L);
        assertThat(status.commitsPerSecond().orElseThrow()).isBetween(10.0, 10.5);
        assertThat(status.quorum()).contains(new Quorum(3, 2, 3, 1, true));
        assertThat(status.followers()).containsExactly(follower(B, true, 1_100, 0, 0), follower(C, true, 1_100, 0, 0));
        assertThat(status.elections()).isEmpty();
    }

    @Test
    void shouldInferMatchIndexOnlyFromAcknowledgedHeartbeats() {
        send(A, B, message(MsgHeartbeat, 2).setCommit(40));
        send(A, C, message(MsgHeartbeat, 2).setCommit(40));
        send(B, A, message(MsgHeartbeatResp, 2));
        send(C, A, message(MsgAppResp, 2).setIndex(40).setReject(true));

        assertThat(observer.status().followers())
                .extracting(Follower::match)
                .containsExactly(Optional.of(40L), Optional.empty());
    }

    @Test
    void shouldReportLagUntilFollowerCatchesUp() {
        commit(0, A, 2, 10, B, C);
        for (int index = 11; index <= 611; index++) {
            pass(100);
            commit(0, A, 2, index, B);
        }

        assertThat(observer.status().followers()).contains(follower(C, false, 10, 601, 60));
        assertThat(observer.status().quorum()).contains(new Quorum(3, 2, 2, 0, true));

        commit(0, A, 2, 611, C);
        assertThat(observer.status().followers()).contains(follower(C, true, 611, 0, 0));
    }

    @Test
    void shouldEstimateSteadyLagWithin25Percent() {
        for (int index = 1; index <= 2_000; index++) {
            pass(100);
            commit(0, A, 2, index, B);
            send(C, A, message(MsgAppResp, 2).setIndex(Math.max(0, index - 200)));
            if (index > 400) {
                assertThat(observer.status().followers().get(1).lagSeconds().orElseThrow())
                        .isBetween(15.0, 20.0);
            }
        }
    }

    @Test
    void shouldExcludeKnownLearnersFromQuorum() {
        observer.voters(Set.of(A, B));
        commit(0, A, 2, 1, B, C);

        assertThat(observer.status().quorum()).contains(new Quorum(2, 2, 2, 0, false));
    }

    @Test
    void shouldCountVoterWithoutLinkAsDisconnected() {
        observer.voters(Set.of(A, B, C, MemberId.parse("dd")));
        commit(0, A, 2, 1, B, C);

        assertThat(observer.status().quorum()).contains(new Quorum(4, 3, 3, 0, false));
    }

    @Test
    void shouldReportUnknownStateWhenOneMemberRemains() {
        commit(0, A, 2, 1, B, C);

        links.values().forEach(link -> link.onEvent(new PeerEvent.Closed()));
        observer.voters(Set.of(A));
        pass(5_000);

        assertThat(observer.status().state()).isEqualTo(State.UNKNOWN);
        assertThat(observer.status().quorum()).isEmpty();
    }

    @Test
    void shouldRecordInitiatorAndWinnerWhenLeaderFails() {
        commit(0, A, 2, 5, B, C);
        setLinks(A, false);
        pass(1_200);
        assertThat(observer.status().state()).isEqualTo(State.LEADERLESS);
        assertThat(observer.status().lastLeader()).contains(A);

        send(C, A, message(MsgPreVote, 3));
        send(C, B, message(MsgPreVote, 3));
        send(B, C, message(MsgPreVoteResp, 2).setReject(true));
        assertThat(observer.status().term()).contains(2L);
        send(B, C, message(MsgVote, 3));
        send(C, B, message(MsgVoteResp, 3));
        commit(0, B, 3, 6, C);
        send(B, A, message(MsgVote, 3));

        assertThat(observer.status().leader()).contains(B);
        assertThat(election())
                .returns(Optional.of(C), Election::initiator)
                .returns(Optional.of(B), Election::winner)
                .returns(Optional.of(A), Election::previousLeader)
                .returns(Optional.of(1.2), Election::silentSeconds)
                .returns(3L, Election::term);
    }

    @Test
    void shouldMergeFailedCampaignsIntoOneElection() {
        commit(0, A, 6, 5, B, C);
        setLinks(B, false);
        setLinks(C, false);
        for (int term = 7; term <= 108; term++) {
            pass(1_000);
            observer.markAlive(A);
            send(A, B, message(MsgVote, term));
        }

        RaftStatus status = observer.status();
        assertThat(status.state()).isEqualTo(State.LEADERLESS);
        assertThat(status.silentSeconds()).contains(102.0);
        assertThat(status.term()).contains(108L);
        assertThat(status.unreachable()).containsExactly(B, C);
        assertThat(status.quorum()).contains(new Quorum(3, 2, 1, -1, true));
        assertThat(election().campaigns()).isEqualTo(102);
    }

    @Test
    void shouldKeepLeaderWhenCampaignFails() {
        commit(0, A, 2, 5, B, C);
        send(C, B, message(MsgPreVote, 3));
        assertThat(observer.status().leader()).contains(A);
        pass(100);
        commit(0, A, 2, 6, B, C);

        assertThat(election().winner()).contains(A);
        assertThat(election().outcome()).isEqualTo("failed");
        assertThat(observer.totals().elections()).isZero();
    }

    @Test
    void shouldDetectLeadershipTransferAndIgnoreStaleMessages() {
        commit(0, A, 2, 5, B, C);
        send(B, A, message(MsgVote, 3).setContext(ByteString.copyFromUtf8("CampaignTransfer")));
        send(A, B, message(MsgVoteResp, 3));
        assertThat(observer.status().state()).isEqualTo(State.LEADERLESS);
        commit(0, B, 3, 6, A, C);
        commit(0, A, 2, 5, C);

        assertThat(observer.status().leader()).contains(B);
        assertThat(election().transfer()).isTrue();
    }

    @Test
    void shouldListTransferSeparatelyWhenPreVoteIsStillOpen() {
        commit(0, A, 2, 5, B);
        send(C, B, message(MsgPreVote, 3));
        commit(0, A, 2, 6, B);
        for (MemberId voter : List.of(A, C)) {
            send(B, voter, message(MsgVote, 3).setContext(ByteString.copyFromUtf8("CampaignTransfer")));
        }
        commit(0, B, 3, 7, A, C);

        assertThat(observer.status().elections())
                .extracting(Election::initiator, Election::transfer, Election::outcome)
                .containsExactly(tuple(Optional.of(B), true, "won"), tuple(Optional.of(C), false, "failed"));
    }

    @Test
    void shouldListOnlyObservedFollowersOfNewLeader() {
        commit(0, A, 2, 5, B, C);
        send(B, A, message(MsgHeartbeat, 3).setCommit(9));

        assertThat(observer.status().followers()).containsExactly(follower(A, true, 5, 4, 0));
    }

    @Test
    void shouldOmitInitiatorWhenNoVoteWasObserved() {
        commit(0, A, 2, 5);
        commit(0, B, 3, 6);

        assertThat(election().initiator()).isEmpty();
        assertThat(election().winner()).contains(B);
    }

    @Test
    void shouldReportSilentGroupAsQuiet() {
        commit(0, A, 2, 5, B, C);
        pass(11_000);

        assertThat(observer.status().state()).isEqualTo(State.QUIET);
        assertThat(observer.status().leader()).contains(A);
        assertThat(observer.status().quorum().orElseThrow().connected()).isEqualTo(3);
    }

    @Test
    void shouldAcceptOlderTermWhenNewerLeaderIsSilent() {
        commit(0, C, Long.MAX_VALUE, Long.MAX_VALUE);
        pass(11_000);
        commit(0, A, 2, 5, B);
        commit(0, A, 2, 6, B);

        assertThat(observer.status().leader()).contains(A);
        assertThat(observer.status().commit()).contains(6L);
    }

    @Test
    void shouldSummarizeGroupsAndEvictIdleOnes() {
        for (long group = 1; group <= 90; group++) {
            commit(group, group <= 60 ? A : B, 2, 5, C);
        }
        commit(7, A, 2, 9, B);
        send(-1, C, A, message(MsgVote, 1));
        pass(2_000);

        Groups groups = observer.status().groups().orElseThrow();
        assertThat(groups)
                .isEqualTo(new Groups(
                        91,
                        Map.of(State.LED, 90, State.QUIET, 0, State.LEADERLESS, 1, State.UNKNOWN, 0),
                        0,
                        Map.of(A, 60, B, 30, C, 0),
                        List.of(new Leaderless("18446744073709551615", Optional.empty(), 2)),
                        List.of(new Lag("7", C, 4, 2))));
        assertThat(observer.status().state()).isEqualTo(State.UNKNOWN);

        pass(300_000);
        assertThat(observer.status().groups()).isEmpty();
    }

    @Test
    void shouldLimitTrackedGroupsAndElections() {
        for (long group = 1; group <= GroupTable.MAX_GROUPS + 5; group++) {
            send(group << 32, A, B, message(MsgVote, 1));
        }

        Groups groups = observer.status().groups().orElseThrow();
        assertThat(groups.states()).containsEntry(State.LEADERLESS, GroupTable.MAX_GROUPS);
        assertThat(groups.untrackedMessages()).isEqualTo(5);
        assertThat(groups.withoutLeader()).hasSize(RaftObserver.MAX_LEADERLESS);
        assertThat(observer.groups()).hasSize(GroupTable.MAX_GROUPS);
        assertThat(observer.status().elections()).hasSize(Timeline.MAX_ELECTIONS);
    }

    @Test
    void shouldLimitFollowersAcrossGroupsUntilGroupsExpire() {
        Message heartbeat = message(MsgHeartbeat, 2).build();
        for (int i = 0; i < GroupTable.MAX_FOLLOWERS; i++) {
            observer.observe(2 + (i / 32), A.value(), 0x100 + (i % 32), heartbeat);
        }
        send(1, A, B, message(MsgHeartbeat, 2));
        send(0, A, C, message(MsgHeartbeat, 2));
        assertThat(observer.totals().followers()).extracting(Follower::member).containsExactly(C);

        pass(301_000);
        assertThat(observer.status().groups()).isEmpty();
        send(1, A, B, message(MsgHeartbeat, 2));
        assertThat(observer.totals().followers()).extracting(Follower::member).containsExactly(B);
    }

    @Test
    void shouldNotExhaustFollowerLimitWhenLeaderChanges() {
        for (int term = 1; term <= GroupTable.MAX_FOLLOWERS + 1; term++) {
            send(1, A, B, message(MsgHeartbeat, term).setCommit(1));
        }
        send(2, A, C, message(MsgHeartbeat, 1));

        assertThat(observer.totals().followers()).extracting(Follower::member).containsExactlyInAnyOrder(B, C);
    }

    @Test
    void shouldNotReportNegativeValuesForRandomMessages() {
        Random random = new Random(42);
        long[] numbers = {0, 1, 2, 3, 4, 1_000, Long.MAX_VALUE, -1};
        for (int i = 0; i < 20_000; i++) {
            pass(random.nextInt(50) == 0 ? 11_000 : random.nextInt(200));
            observer.observe(
                    random.nextInt(2),
                    random.nextInt(20) == 0 ? random.nextInt(200) : 0xa + random.nextInt(3),
                    random.nextInt(5) == 0 ? random.nextInt(200) : 0xa + random.nextInt(3),
                    message(MessageType.forNumber(random.nextInt(19)), numbers[random.nextInt(8)])
                            .setCommit(numbers[random.nextInt(8)])
                            .setIndex(numbers[random.nextInt(8)])
                            .setReject(random.nextBoolean())
                            .build());
            if (i % 500 == 0) {
                assertThat(Documents.line(Documents.object(observer.status())))
                        .doesNotContainPattern("(?<!tolerates)\":-");
            }
        }
    }
}
