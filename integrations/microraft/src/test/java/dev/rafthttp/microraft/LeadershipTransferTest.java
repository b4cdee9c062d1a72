package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.model.message.RaftMessage;
import io.microraft.transport.Transport;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs three nodes on the test's thread. MicroRaft's timers never fire, so it neither retries nor times out. */
class LeadershipTransferTest {
    private static final List<RaftEndpoint> MEMBERS =
            List.of(MemberEndpoint.of(1), MemberEndpoint.of(2), MemberEndpoint.of(3));

    private final Cluster cluster = new Cluster();
    private final RaftNode leader = cluster.node(1);
    private final LeadershipTransfer transfer = new LeadershipTransfer(leader, cluster);

    @BeforeEach
    void electFirstMember() {
        cluster.losingMessages.addAll(MEMBERS);
        cluster.node(2).start();
        cluster.node(3).start();
        cluster.runUntilIdle();
        cluster.losingMessages.clear();
        leader.start();
        cluster.runUntilIdle();
        assertThat(leader.getTerm().getLeaderEndpoint()).isEqualTo(MemberEndpoint.of(1));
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
        cluster.losingMessages.addAll(MEMBERS);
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

    /** The network and the executor of all nodes. */
    private static final class Cluster implements Transport, RaftNodeExecutor {
        private final Map<RaftEndpoint, RaftNode> nodes = new HashMap<>();
        private final Queue<Runnable> tasks = new ArrayDeque<>();

        /** The members that receive nothing, although they appear reachable. */
        private final Set<RaftEndpoint> losingMessages = new HashSet<>();

        RaftNode node(int id) {
            return nodes.computeIfAbsent(
                    MemberEndpoint.of(id),
                    endpoint -> RaftNode.newBuilder()
                            .setGroupId("group")
                            .setLocalEndpoint(endpoint)
                            .setInitialGroupMembers(MEMBERS)
                            .setExecutor(this)
                            .setTransport(this)
                            .setStateMachine(new NoOpStateMachine())
                            .build());
        }

        void runUntilIdle() {
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
        }

        @Override
        public void send(RaftEndpoint target, RaftMessage message) {
            if (!losingMessages.contains(target)) {
                nodes.get(target).handle(message);
            }
        }

        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return true;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void submit(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void schedule(Runnable task, long delay, TimeUnit unit) {
            // No timer ever expires, so a transfer that waits for one does not finish.
        }
    }
}
