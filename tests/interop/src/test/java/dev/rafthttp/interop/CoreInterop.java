package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.WriteLoad;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * What real etcd members must go through unharmed with every topology, also with TLS: large values, a snapshot, a member
 * that comes and goes, and one that is killed.
 */
abstract class CoreInterop extends LargeInterop {
    CoreInterop(Topology.Form form) {
        super(form);
    }

    @Test
    @Order(50)
    void shouldVoteAndThenEndWhenAMemberIsAddedPromotedAndRemoved() {
        // Asked again until it agrees: it changes members only when all have been connected for five seconds.
        audit.expects("rejecting member (add|promote|remove) request.*unhealthy cluster");
        List<EtcdMember> voters = List.copyOf(cluster.members());
        EtcdMember added = cluster.addLearner("d");
        // Since 3.7, a member that begins with a long snapshot refuses everything, itself included, until the next
        // entry comes.
        try (WriteLoad load = Puts.start(cluster, voters, written, "joining")) {
            audit.breaks(added);
            awaitPuts(load, 1);
        }
        // It is dialled before it has caught up far enough to know by whom.
        audit.expects("failed to find remote peer in cluster");
        // When it is removed, what it sends is refused until it is told.
        audit.expects(
                "rejected stream from remote peer because it was removed|rejected Raft message from removed member");
        audit.expects("failed to process Raft message.*cannot process message from removed member");
        // It stops its Raft while messages still come, or takes one for so long that its sender gives up.
        audit.expectsOf(added, "failed to process Raft message.*(raft: stopped|context canceled)");
        // It is asked to vote before it has caught up.
        audit.expects("rejecting promote learner|failed to promote a member.*in sync with leader");
        audit.expects("the member has been permanently removed|data-dir used by this member must be removed");
        cluster.promote(added);
        cluster.awaitHealthy();
        Puts.complete(cluster, cluster.members(), written, "with-four", 500, 64);
        cluster.assertSameHash();

        cluster.remove(added);

        assertThat(added.process().endsWithin(PATIENCE))
                .as("whether the removed member ended by itself")
                .isTrue();
        Puts.complete(cluster, cluster.members(), written, "with-three", 500, 64);
    }

    @Test
    @Order(70)
    void shouldLoseNothingWhenTheLeaderIsKilledUnderLoad() {
        EtcdMember leader = cluster.leader();
        audit.breaks(leader);
        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "leader-killed")) {
            awaitPuts(load, 500);
            leader.process().kill();
            awaitPuts(load, 500);
            leader.restart();
            awaitPuts(load, 500);
        }
    }
}
