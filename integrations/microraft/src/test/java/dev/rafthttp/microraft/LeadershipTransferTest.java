package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.impl.RaftNodeImpl;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeadershipTransferTest {
    private final ManualCluster cluster = new ManualCluster();
    private final RaftNodeImpl leader = cluster.node(1);
    private final LeadershipTransfer transfer =
            new LeadershipTransfer(leader, cluster.transport(1), new Successors(MemberId::new));

    @BeforeEach
    void electFirstMember() {
        cluster.electFirstMember();
    }

    @Test
    void shouldHoldOneElectionWhenLeaderIsIdle() {
        runTransfer();

        assertThat(leader.getTerm().getLeaderEndpoint()).isIn(MemberEndpoint.of(2), MemberEndpoint.of(3));
        assertThat(leader.getTerm().getTerm()).isEqualTo(2);
    }

    @Test
    void shouldCommitWriteAndTransferWhenWriteIsInFlight() {
        CompletableFuture<?> write = leader.replicate("x");

        runTransfer();

        assertThat(write).isCompleted();
        assertThat(leader.getTerm().getLeaderEndpoint()).isIn(MemberEndpoint.of(2), MemberEndpoint.of(3));
        assertThat(leader.getTerm().getTerm()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldChooseOtherFollowerWhenTransferIsRepeated(boolean isWriting) {
        List<RaftEndpoint> successors = new ArrayList<>();
        for (int round = 0; round < 4; round++) {
            if (isWriting) {
                leader.replicate("x");
            }
            runTransfer();
            RaftEndpoint successor = leader.getLeaderEndpoint();
            successors.add(successor);
            cluster.node(MemberEndpoint.idOf(successor)).transferLeadership(leader.getLocalEndpoint());
            cluster.runUntilIdle();
        }

        assertThat(successors.get(0)).isNotEqualTo(successors.get(1));
        assertThat(successors.subList(2, 4)).isEqualTo(successors.subList(0, 2));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void shouldTransferToOtherFollowerWhenOneMissesLastWrite(int lagging) {
        cluster.losingMessages.add(MemberEndpoint.of(lagging));
        leader.replicate("x");

        runTransfer();

        assertThat(leader.getTerm().getLeaderEndpoint()).isEqualTo(MemberEndpoint.of(lagging == 2 ? 3 : 2));
    }

    @Test
    void shouldKeepLeaderWhenMicroRaftRejectsTransferDuringMembershipChange() {
        leader.changeMembership(MemberEndpoint.of(3), MembershipChangeMode.REMOVE_MEMBER, 0);

        runTransfer();

        assertThat(leader.getTerm().getLeaderEndpoint()).isEqualTo(MemberEndpoint.of(1));
    }

    @Test
    void shouldFinishWhenLeaderTerminatesBeforeCommit() {
        cluster.losingMessages.addAll(ManualCluster.MEMBERS);
        leader.replicate("x");
        CompletableFuture<Void> finished = transfer.start();

        leader.terminate();
        cluster.runUntilIdle();

        assertThat(finished).isCompleted();
    }

    private void runTransfer() {
        CompletableFuture<Void> finished = transfer.start();
        cluster.runUntilIdle();
        assertThat(finished).isCompleted();
    }
}
