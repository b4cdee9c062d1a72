package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.WriteLoad;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Scenarios for every topology, with or without TLS: large values, snapshots, membership changes and a leader crash.
 */
abstract class CoreInterop extends LargeInterop {
    CoreInterop(Topology.Form form) {
        super(form);
    }

    @Test
    @Order(50)
    void shouldAddPromoteAndRemoveMember() {
        // etcd rejects membership changes until all members have been connected for 5 s, so the test retries rejected
        // changes.
        audit.allow("rejecting member (add|promote|remove) request.*unhealthy cluster");
        List<EtcdMember> voters = List.copyOf(cluster.members());
        EtcdMember added = cluster.addLearner("d");
        // Keep writing. Since etcd 3.7, a member that joins from a large snapshot rejects all messages until it
        // receives a new entry.
        try (WriteLoad load = Puts.start(cluster, voters, written, "joining")) {
            audit.markDisrupted(added);
            awaitPuts(load, 1);
        }
        // The new member rejects dials from its peers until it has read the membership from the log.
        audit.allow("failed to find remote peer in cluster");
        // Peers reject the removed member's messages until it learns of its removal.
        audit.allow(
                "rejected stream from remote peer because it was removed|rejected Raft message from removed member");
        audit.allow("failed to process Raft message.*cannot process message from removed member");
        // Requests to the removed member can arrive after it has stopped Raft, or block until they are canceled.
        audit.allowFrom(added, "failed to process Raft message.*(raft: stopped|context canceled)");
        // The test may try to promote the learner before it has caught up.
        audit.allow("rejecting promote learner|failed to promote a member.*in sync with leader");
        audit.allow("the member has been permanently removed|data-dir used by this member must be removed");
        cluster.promote(added);
        cluster.awaitHealthy();
        Puts.complete(cluster, cluster.members(), written, "with-four", 500, 64);
        cluster.assertSameHash();

        cluster.remove(added);

        assertThat(added.process().exitsWithin(TIMEOUT))
                .as("removed member exited")
                .isTrue();
        Puts.complete(cluster, cluster.members(), written, "with-three", 500, 64);
    }

    @Test
    @Order(70)
    void shouldKeepWritesWhenLeaderIsKilledUnderLoad() {
        EtcdMember leader = cluster.leader();
        audit.markDisrupted(leader);
        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "leader-killed")) {
            awaitPuts(load, 500);
            leader.process().kill();
            awaitPuts(load, 500);
            leader.restart();
            awaitPuts(load, 500);
        }
    }
}
