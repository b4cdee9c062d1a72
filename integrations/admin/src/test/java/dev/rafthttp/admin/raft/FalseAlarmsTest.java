package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.TransportStatus.Removal;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.admin.raft.RaftStatus.Election;
import dev.rafthttp.admin.raft.RaftStatus.State;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a problem is critical only if something has failed. */
class FalseAlarmsTest extends ObserverFixture {
    private List<String> problems() {
        return new Diagnosis(MemberId::toString)
                .problems(observer.status(), List.of()).stream()
                        .map(Problem::kind)
                        .toList();
    }

    private void heartbeat() {
        send(A, B, message(MsgHeartbeat, 2).setCommit(5));
        send(B, A, message(MsgAppResp, 2).setIndex(5));
    }

    private void followIdleLeader(int heartbeats, long intervalMillis) {
        startMember(B);
        connect();
        for (int i = 0; i < heartbeats; i++) {
            pass(intervalMillis);
            heartbeat();
        }
    }

    @Test
    void shouldBeConnectingUntilFirstDialFails() {
        startMember(B);
        send(B, A, message(MsgPreVote, 3));
        pass(20_000);
        assertThat(problems()).containsOnly("connecting", "leader_silent");

        heartbeat();
        pass(1_900);
        assertThat(problems()).containsExactly("connecting");
        assertThat(observer.status().outages()).isEmpty();

        failDial(B, C, PeerException.unreachable("timed out"));
        assertThat(observer.status().unreachable()).containsExactly(C);
        assertThat(observer.status().connecting()).contains(List.of(A));
    }

    @Test
    void shouldExpectNoResponseWhileConnectingToAddedMember() {
        startMember(A);
        connect();
        MemberId learner = new MemberId(0xd);
        PeerListener link = observer.linksOf(A).forPeer(learner);
        link.onEvent(new PeerEvent.Started(() -> status(learner)));
        commit(0, A, 2, 5, B, C);
        send(A, learner, message(MsgHeartbeat, 2));

        assertThat(problems()).containsExactly("connecting");
    }

    @Test
    void shouldAwaitLeaderWhenNodeRestartsBehindSidecar() {
        followIdleLeader(3, 2_000);
        observer.setNodeAttached(B, false);
        observer.setNodeAttached(B, true);

        send(B, A, message(MsgPreVote, 3));
        assertThat(problems()).doesNotContain("no_leader");

        pass(5_000);
        assertThat(problems()).contains("no_leader");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void shouldKeepLeaderWhenRestartedMemberAsksForPreVotes(int heartbeats) {
        followIdleLeader(heartbeats, 2_000);
        pass(500);
        send(C, B, message(MsgPreVote, 3));
        pass(1_400);

        assertThat(problems()).isEmpty();
        assertThat(observer.status().leader()).contains(A);
    }

    @ParameterizedTest
    @ValueSource(longs = {500, 2_000})
    void shouldLoseLeaderAfterTwoHeartbeatIntervalsWhenLocalMemberAsksForPreVotes(long interval) {
        followIdleLeader(5, interval);
        pass(2 * interval);
        send(B, C, message(MsgPreVote, 3));
        assertThat(observer.status().state()).isEqualTo(State.LED);

        pass(1);
        assertThat(observer.status().state()).isEqualTo(State.LEADERLESS);
    }

    @Test
    void shouldListFailedPreVotesOnceAndApartFromLaterElection() {
        followIdleLeader(5, 2_000);
        for (int i = 0; i < 3; i++) {
            pass(1_000);
            send(C, B, message(MsgPreVote, 3));
            pass(1_000);
            heartbeat();
        }
        pass(5_000);
        send(B, C, message(MsgVote, 3));
        send(B, C, message(MsgHeartbeat, 3));

        assertThat(observer.status().elections())
                .extracting(Election::initiator, Election::outcome)
                .containsExactly(tuple(Optional.of(B), "won"), tuple(Optional.of(C), "failed"));
    }

    @Test
    void shouldReportOnlyRemovalWhenMemberWasRemoved() {
        followIdleLeader(5, 2_000);
        setLinks(B, false);
        failDial(B, A, new RemovedMemberException(A, "removed"));
        send(B, A, message(MsgPreVote, 3));
        pass(20_000);
        Diagnosis diagnosis = new Diagnosis(MemberId::toString);
        diagnosis.removed(new Removal(A, Instant.EPOCH, "removed"));
        diagnosis.noNode();

        RaftStatus status = observer.status();
        assertThat(diagnosis.problems(status, List.of()))
                .extracting(Problem::kind)
                .containsExactly("removed");
        assertThat(status.state()).isEqualTo(State.UNKNOWN);
        assertThat(status.unreachable()).isEmpty();
        assertThat(status.outages()).isEmpty();
        assertThat(status.quorum()).isEmpty();
    }
}
