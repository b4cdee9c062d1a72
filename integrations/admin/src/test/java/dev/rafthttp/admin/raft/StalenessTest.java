package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.raft.RaftStatus.Election;
import dev.rafthttp.admin.raft.RaftStatus.Quorum;
import dev.rafthttp.admin.raft.RaftStatus.State;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.spi.PeerEvent;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the status claims nothing that earlier messages no longer support. */
class StalenessTest extends ObserverFixture {

    private void observeBeside(MemberId member) {
        observer = observer(Optional.of(member));
        observer.setNodeAttached(member, true);
    }

    /** Passes the messages that a follower's sidecar sees. */
    private void follow(MemberId follower, MemberId leader, long term, long index) {
        send(leader, follower, message(MsgHeartbeat, term).setCommit(index));
        send(follower, leader, message(MsgAppResp, term).setIndex(index));
    }

    private List<Problem> problems() {
        return new Diagnosis(MemberId::toString).problems(observer.status(), List.of());
    }

    @Test
    void shouldKeepQuorumOnFollowerThatHearsOnlyLeader() {
        observeBeside(B);
        for (int second = 0; second < 60; second++) {
            pass(1_000);
            follow(B, A, 2, 5);
        }

        assertThat(observer.status().stale()).isEmpty();
        assertThat(observer.totals().quorum()).contains(new Quorum(3, 2, 3, 1, true));
        assertThat(problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 30_000})
    void shouldNotCountFollowerWithoutNode(long millis) {
        observeBeside(B);
        follow(B, A, 2, 5);

        observer.setNodeAttached(B, false);
        pass(millis);

        RaftStatus status = observer.status();
        assertThat(status.state()).isEqualTo(State.UNKNOWN);
        assertThat(status.withoutNode()).containsExactly(B);
        assertThat(status.followers()).isEmpty();
        assertThat(status.commit()).isEmpty();
        assertThat(status.term()).as("the last known term").contains(2L);
        assertThat(status.quorum()).contains(new Quorum(3, 2, 2, 0, true));
        assertThat(observer.totals().quorum()).isEqualTo(status.quorum());
    }

    @Test
    void shouldNotKnowLeaderUntilItSendsAgainWhenItsNodeRestarts() {
        observeBeside(A);
        commit(0, A, 2, 5, B, C);
        commit(7, A, 2, 5, B, C);

        observer.setNodeAttached(A, false);
        assertThat(observer.status().leader()).isEmpty();
        assertThat(observer.status().lastLeader()).contains(A);
        observer.setNodeAttached(A, true);

        assertThat(observer.status().leader()).isEmpty();
        assertThat(observer.totals().leaders()).containsEntry(A, 0);
        follow(A, B, 3, 6);
        assertThat(observer.status().leader()).contains(B);
        assertThat(observer.status().stale()).isEmpty();
    }

    @Test
    void shouldNotReportLeaderWithoutNodeWhenAllMembersAreObserved() {
        commit(0, A, 2, 5, B, C);

        observer.setNodeAttached(A, false);

        assertThat(observer.status().leader()).isEmpty();
        assertThat(observer.status().quorum().orElseThrow().connected()).isEqualTo(2);
    }

    @Test
    void shouldKnowNeitherLeaderNorQuorumWhenRelayHasLostItsMember() {
        observer = observer(Optional.of(A));
        follow(A, B, 2, 5);

        setLinks(A, false);
        links.get(List.of(B, A))
                .onEvent(new PeerEvent.DialFailed(StreamType.MESSAGE, PeerException.unreachable("refused"), false));

        assertThat(observer.status().state()).isEqualTo(State.UNKNOWN);
        assertThat(observer.status().quorum()).isEmpty();
    }

    @Test
    void shouldMarkStatusAsStaleAndOmitItsMetricsWhileNoMessagesPass() {
        commit(0, A, 2, 5, B, C);
        pass(22_000);

        assertThat(observer.status().stale()).contains(true);
        assertThat(observer.status().silentSeconds()).contains(22.0);
        assertThat(observer.totals().quorum()).isEmpty();
        assertThat(observer.totals().followers()).isEmpty();

        commit(0, A, 2, 6, B, C);
        assertThat(observer.status().stale()).isEmpty();
        assertThat(observer.totals().quorum()).isPresent();
    }

    @Test
    void shouldMarkQuorumAsStaleWhenCampaignsGetNoResponse() {
        commit(0, A, 2, 5, B, C);
        pass(22_000);
        send(A, B, message(MsgPreVote, 3));

        assertThat(observer.status().state()).isEqualTo(State.LEADERLESS);
        assertThat(observer.status().stale()).contains(true);
        assertThat(observer.totals().quorum()).isEmpty();
    }

    @Test
    void shouldReportNoProblemWhenGroupsAreQuiesced() {
        commit(0, A, 2, 5, B, C);
        commit(7, B, 2, 5, A, C);
        pass(60_000);

        assertThat(observer.status().groups().orElseThrow().states()).containsEntry(State.QUIET, 2);
        assertThat(problems()).isEmpty();
    }

    @Test
    void shouldNotCallGroupsLeaderlessUntilSomebodyCampaignsWhenLastLeaderIsRemoved() {
        for (long group = 1; group <= 10; group++) {
            commit(group, C, 2, 5, A, B);
        }
        pass(20_000);
        setLinks(C, false);
        assertThat(problems()).extracting(Problem::kind).containsExactly("unreachable");
        remove(C);

        assertThat(observer.status().groups().orElseThrow().states()).containsEntry(State.UNKNOWN, 10);
        assertThat(problems()).isEmpty();

        send(4, A, B, message(MsgVote, 3));
        assertThat(problems()).extracting(Problem::message).containsExactly("1 group has no leader");
    }

    @ParameterizedTest
    @ValueSource(longs = {3, 4})
    void shouldNotKnowTimeOrInitiatorOfElectionThatNodeMissed(long winningTerm) {
        observeBeside(A);
        commit(0, A, 2, 5, B, C);
        observer.setNodeAttached(A, false);
        pass(30_000);
        observer.setNodeAttached(A, true);

        send(A, B, message(MsgPreVote, 3));
        follow(A, B, winningTerm, 9);

        assertThat(observer.status().elections())
                .singleElement()
                .returns(Optional.of(B), Election::winner)
                .returns(winningTerm, Election::term)
                .returns(Optional.empty(), Election::started)
                .returns(Optional.empty(), Election::ended)
                .returns(Optional.empty(), Election::initiator)
                .returns(Optional.empty(), Election::silentSeconds);
    }

    @Test
    void shouldNotMeasureElectionAcrossOutageOfNode() {
        observeBeside(C);
        follow(C, A, 2, 5);
        send(B, C, message(MsgVote, 3));
        observer.setNodeAttached(C, false);
        assertThat(observer.status().elections()).extracting(Election::outcome).containsExactly("unknown");

        observer.setNodeAttached(C, true);
        follow(C, B, 3, 9);

        assertThat(observer.status().elections().get(0))
                .returns(Optional.of(B), Election::winner)
                .returns(Optional.empty(), Election::started);
    }

    @Test
    void shouldNotKeepElectionOpenWhenCampaignsStop() {
        send(7, A, B, message(MsgVote, 1));
        pass(30_000);

        assertThat(observer.status().elections()).extracting(Election::outcome).containsExactly("unknown");
        assertThat(problems()).isEmpty();
    }
}
