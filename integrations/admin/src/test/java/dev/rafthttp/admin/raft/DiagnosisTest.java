package dev.rafthttp.admin.raft;

import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.diagnosis.Problem;
import dev.rafthttp.fixture.TestStatuses;
import dev.rafthttp.internal.protocol.Protocol;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the diagnosis of cluster problems from observed messages and link states. */
class DiagnosisTest extends ObserverFixture {
    private final Diagnosis diagnosis = new Diagnosis(MemberId::toString);

    private static TransportStatus.Memory memory(int pressureSeconds) {
        return new TransportStatus.Memory(0, 128 << 20, 32 << 20, Duration.ofSeconds(pressureSeconds), true);
    }

    @ParameterizedTest
    @CsvSource({"2, 0", "3, 1"})
    void shouldWarnOnlyWhenMemoryPressureIsSustained(int seconds, int warnings) {
        commit(0, A, 2, 5, B, C);
        var transport = TestStatuses.transport(A, List.of(), memory(seconds));

        assertThat(diagnosis.problems(observer.status(), List.of(transport)))
                .hasSize(warnings)
                .allSatisfy(problem -> assertThat(problem.message()).contains("memory budget of 128 MiB"));
    }

    @ParameterizedTest
    @EnumSource(TlsStatus.Kind.class)
    void shouldReportTlsProblemOnceWhenTransportsShareFiles(TlsStatus.Kind kind) {
        commit(0, A, 2, 5, B, C);
        var status = new TlsStatus(Map.of(), List.of(new TlsStatus.Problem(kind, Path.of("a.pem"), "Renew a.pem")));

        diagnosis.tls(List.of(status, status));

        assertThat(problems()).containsExactly("Renew a.pem");
    }

    private List<String> problems() {
        return diagnosis.problems(observer.status(), List.of()).stream()
                .map(Problem::message)
                .toList();
    }

    @Test
    void shouldReportNoProblemsWhenAllFollowersRespond() {
        commit(0, A, 2, 5, B, C);

        assertThat(problems()).isEmpty();
    }

    @Test
    void shouldOrderProblemsByUrgency() {
        commit(0, B, 2, 5, A, C);
        setLinks(B, false);
        setLinks(C, false);
        pass(12_000);
        observer.markAlive(A);
        diagnosis.noNode();

        assertThat(problems())
                .containsExactly(
                        "No leader for 12 s",
                        "No quorum: 1 of 3 voters connected",
                        "Member b is unreachable",
                        "Member c is unreachable",
                        "No Raft node is attached to this sidecar");
    }

    @Test
    void shouldOrderMembersByNameWhenIdsHaveAnotherOrder() {
        commit(0, B, 2, 5, A, C);
        setLinks(B, false);
        setLinks(C, false);
        pass(12_000);
        observer.markAlive(A);
        Diagnosis named = new Diagnosis(Map.of(A, "z", B, "y", C, "x")::get);
        named.snapshotFailing(B, 0, 3, "disk full");
        named.snapshotFailing(C, 0, 3, "disk full");

        assertThat(named.problems(observer.status(), List.of()))
                .extracting(Problem::message)
                .endsWith(
                        "Member x is unreachable",
                        "Member y is unreachable",
                        "Snapshot to x failed 3 times: disk full",
                        "Snapshot to y failed 3 times: disk full");
    }

    @Test
    void shouldReportLagWhenFollowerIsPaused() {
        commit(0, A, 2, 5, B, C);
        commit(0, A, 2, 9, B);
        pass(6_000);
        commit(0, A, 2, 10, B);

        assertThat(problems()).containsExactly("Member c is not responding", "Member c is behind by 5 entries (6.0 s)");
    }

    @Test
    void shouldUseSingularWhenFollowerLacksOneEntry() {
        commit(0, A, 2, 5, B, C);
        commit(0, A, 2, 6, B);
        pass(6_000);
        commit(0, A, 2, 6, B);

        assertThat(problems()).contains("Member c is behind by 1 entry (6.0 s)");
    }

    @Test
    void shouldWarnWhenMessageSizeLimitsDifferSignificantly() {
        commit(0, A, 2, 5, B, C);
        PeerStatus.LaneStatus lane = TestStatuses.lane(fields -> fields.attached = true);
        Map<Lane, PeerStatus.LaneStatus> lanes = Map.of(Lane.MSGAPP, lane, Lane.MESSAGE, lane);
        List<PeerStatus> peers = List.of(
                status(B, lanes, Optional.of(new PeerStatus.MessageLimits(1000, 500))),
                status(C, lanes, Optional.of(new PeerStatus.MessageLimits(1000, 990))));

        assertThat(diagnosis.problems(observer.status(), List.of(TestStatuses.transport(A, peers, memory(0)))))
                .containsExactly(new Problem(
                        "limits_differ",
                        "warning",
                        "Message size limits differ between a (1000 bytes) and b (500 bytes); set"
                                + " --max-message-bytes to the same value on both members"));
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "true, 0"})
    void shouldReportDialectMismatchUntilStreamOpens(boolean isAttached, int problems) {
        var failure = Optional.of(new PeerStatus.LaneFailure(Instant.EPOCH, Protocol.dialectMismatch(Dialect.PUSH)));
        var lane = TestStatuses.lane(fields -> {
            fields.attached = isAttached;
            fields.lastFailure = failure;
        });
        List<PeerStatus> peers = List.of(status(B, Map.of(Lane.MSGAPP, lane, Lane.MESSAGE, lane), Optional.empty()));
        var transport = TestStatuses.transport(A, peers, memory(0));

        assertThat(diagnosis.problems(observer.status(), List.of(transport)))
                .filteredOn(problem -> problem.message().contains("uses push and its peer uses etcd"))
                .hasSize(problems);
    }

    @Test
    void shouldCountLeaderlessGroups() {
        send(7, A, B, message(MsgVote, 1));
        send(8, A, B, message(MsgVote, 1));

        assertThat(problems()).containsExactly("2 groups have no leader");
    }

    @Test
    void shouldNotReportUnroutedMemberAsUnreachable() {
        setLinks(C, false);
        diagnosis.unrouted(C, "carl", "it has no target");

        assertThat(diagnosis.problems(observer.status(), List.of()))
                .containsExactly(new Problem("unrouted", "critical", "carl cannot be routed: it has no target"));
    }

    /** Mirrors the sidecar tutorial, in which the user sends one heartbeat and checks the status later. */
    @ParameterizedTest
    @ValueSource(longs = {3, 11, 3_600})
    void shouldReportNoQuorumWhenFollowersIgnoreHeartbeats(long seconds) {
        send(A, B, message(MsgHeartbeat, 7));
        send(A, C, message(MsgHeartbeat, 7));
        pass(seconds * 1_000);

        assertThat(observer.status().leader()).contains(A);
        assertThat(observer.status().term()).contains(7L);
        assertThat(problems())
                .startsWith(
                        "No quorum: 1 of 3 voters connected",
                        "Member b is not responding",
                        "Member c is not responding");
    }

    @Test
    void shouldWarnWhileMessagesRevealNoRaftState() {
        for (int i = 0; i < 100; i++) {
            send(A, B, message(MsgHeartbeat, 0));
        }
        assertThat(problems())
                .containsExactly(
                        "Cannot interpret 100 messages; leader, quorum, lag and safety monitoring is unavailable");

        commit(0, A, 2, 5, B, C);
        assertThat(observer.status().uninterpreted()).isEmpty();
    }

    @Test
    void shouldNameMembersThatACauseMentionsById() {
        Diagnosis named = new Diagnosis(member -> member.equals(B) ? "bert" : member.toString());

        named.snapshotFailing(B, 0, 2, "peer b cannot be reached; member added by a script");
        named.unrouted(B, "b", "member c is unknown; set one with PUT /v1/members/b");

        assertThat(named.problems(observer.status(), List.of()))
                .extracting(Problem::message)
                .containsExactly(
                        "bert cannot be routed: member c is unknown; set one with PUT /v1/members/b",
                        "Snapshot to bert failed 2 times: peer bert cannot be reached; member added by a script");
    }
}
