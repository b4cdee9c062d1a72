package dev.rafthttp.microraft;

import static dev.rafthttp.microraft.fixture.RestoredStates.TERM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.microraft.fixture.FailingStore;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.microraft.fixture.RestoredStates;
import dev.rafthttp.testkit.Stubs;
import dev.rafthttp.testkit.Timeouts;
import io.microraft.RaftConfig;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.AppendEntriesRequest.AppendEntriesRequestBuilder;
import io.microraft.model.message.RaftMessage;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plays the leader of a member that has restarted. */
class CatchUpTest {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final RaftModelFactory MODELS = new DefaultRaftModelFactory();
    private static final RaftpbMapping MAPPING = new RaftpbMapping(CLUSTER, MODELS, OperationCodec.strings());
    private static final MemberEndpoint LOCAL = MemberEndpoint.of(1);
    private static final MemberEndpoint LEADER = MemberEndpoint.of(2);
    private static final List<MemberEndpoint> MEMBERS = List.of(LOCAL, LEADER, MemberEndpoint.of(3));

    private MicroRaftMember member;
    private RaftCallback callback;

    /** The member's time, which decides when it gives up on its leader. */
    private volatile Instant now = Instant.EPOCH;

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldCatchUpWithCommitIndexOfFirstContactOnly() throws Exception {
        start(MEMBERS, 3);
        assertThat(member.isCaughtUp()).isFalse();

        assertThat(isCaughtUpAfter(append(TERM, 3, 4).setCommitIndex(6))).isFalse();
        assertThat(isCaughtUpAfter(append(TERM, 4, 5).setCommitIndex(50))).isFalse();
        assertThat(isCaughtUpAfter(append(TERM, 5, 6).setCommitIndex(100))).isTrue();

        member.close();
        assertThat(member.isCaughtUp()).isFalse();
    }

    @Test
    void shouldWaitUntilNewLeaderHasCommittedInItsTerm() throws Exception {
        start(MEMBERS, 3);

        assertThat(isCaughtUpAfter(append(TERM + 1, 3, 3).setCommitIndex(0))).isFalse();
        assertThat(isCaughtUpAfter(append(TERM + 1, 3, 4).setCommitIndex(2))).isFalse();
        assertThat(isCaughtUpAfter(append(TERM + 1, 3, 3).setCommitIndex(3))).isFalse();
        assertThat(isCaughtUpAfter(
                        append(TERM + 1, 4, 4).setPreviousLogTerm(TERM + 1).setCommitIndex(4)))
                .isTrue();
    }

    @Test
    void shouldCatchUpAgainWhenContactResumesInSameTerm() throws Exception {
        start(MEMBERS, 3);
        assertThat(isCaughtUpAfter(append(TERM, 3, 3).setCommitIndex(3))).isTrue();

        loseLeader();

        assertThat(isCaughtUpAfter(append(TERM, 3, 4).setCommitIndex(5))).isFalse();
        assertThat(isCaughtUpAfter(append(TERM, 4, 5).setCommitIndex(5))).isTrue();
    }

    @Test
    void shouldIgnoreDeposedLeader() throws Exception {
        start(MEMBERS, 3);

        assertThat(isCaughtUpAfter(append(TERM - 1, 3, 3).setCommitIndex(0))).isFalse();
        assertThat(isCaughtUpAfter(append(TERM, 3, 3).setCommitIndex(3))).isTrue();
        assertThat(isCaughtUpAfter(append(TERM - 1, 9, 9).setCommitIndex(9))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 3})
    void shouldCatchUpAloneWhenItIsTheOnlyMember(long lastIndex) {
        start(List.of(LOCAL), lastIndex);

        await().atMost(Timeouts.LONG).until(member::isCaughtUp);
    }

    private void start(List<MemberEndpoint> members, long lastIndex) {
        RaftConfig config =
                RaftConfig.newBuilder().setLeaderHeartbeatPeriodSecs(1).build();
        ReplicaStorage storage =
                ReplicaStorage.durable(new FailingStore(), Optional.of(RestoredStates.of(LOCAL, members, lastIndex)));
        member = MicroRaftMember.builder(CLUSTER, LOCAL, members)
                .raft(raft -> raft.setConfig(config).setClock(new TestClock()))
                .link(receiver -> {
                    callback = receiver;
                    return Stubs.of(PeerLink.class, (method, arguments) -> true);
                })
                .build(new NoOpStateMachine(), OperationCodec.strings(), storage);
        member.start();
    }

    private static AppendEntriesRequestBuilder append(int term, long previousIndex, long lastIndex) {
        return MODELS.createAppendEntriesRequestBuilder()
                .setGroupId(CLUSTER)
                .setSender(LEADER)
                .setTerm(term)
                .setPreviousLogTerm(TERM)
                .setPreviousLogIndex(previousIndex)
                .setLogEntries(RestoredStates.entries(term, previousIndex + 1, lastIndex));
    }

    private boolean isCaughtUpAfter(AppendEntriesRequestBuilder append) throws Exception {
        deliver(append.build());
        return member.isCaughtUp();
    }

    private void deliver(RaftMessage message) throws Exception {
        callback.process(new Envelope(LEADER.id(), Envelope.NO_GROUP, MAPPING.write(LOCAL, message)));
        // The report is queued behind the message.
        member.node().getReport().join();
    }

    private void loseLeader() {
        now = now.plus(Timeouts.LONG);
        await().atMost(Timeouts.LONG).until(() -> !member.isCaughtUp());
    }

    private final class TestClock extends Clock {
        @Override
        public Instant instant() {
            return now;
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }
}
