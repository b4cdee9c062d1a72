package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests examples/hashicorp-raft. {@link GoClientIT} runs the tests of its transport. */
@Tag("nodes")
class HashicorpRaftIT {
    private final List<RaftMember> members = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AfterEach
    void close() {
        members.forEach(RaftMember::close);
    }

    private Path build() throws IOException {
        return ExampleStore.HASHICORP_RAFT.build(directory);
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void shouldSurviveEachFaultOnEachMessageType() throws Exception {
        new FaultMatrix(StoreCluster.start(build(), directory, members), List.of("MsgProp")).run();
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void shouldCauseNoAlarmUnderNemesis() throws Exception {
        StoreCluster.runNemesis(build(), directory, members);
    }

    @Test
    void shouldKeepDataWhenClusterSwitchesFromNetworkTransportToSidecars() throws Exception {
        Path program = build();
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, directory));
        }
        String urls = StoreCluster.urls(members);
        for (RaftMember member : members) {
            member.startNode(program, urls, "--node=tcp");
        }
        members.forEach(member -> member.requestUntilOk("PUT", "/kv/" + member.id(), "tcp"));

        members.forEach(RaftMember::killNode);
        for (RaftMember member : members) {
            member.startSidecar();
            member.startNode(program, urls);
        }

        for (RaftMember member : members) {
            assertThat(member.requestUntilOk("GET", "/kv/" + member.id(), "")).isEqualTo("tcp");
        }
        RaftMember leader = members.get(0);
        await("leadership of " + leader).atMost(RaftMember.TIMEOUT).until(() -> {
            leader.requestUntilOk("PUT", "/leader/" + leader.id(), "");
            return leader.leader().equals(leader.id());
        });
        assertThat(members.get(1).requestUntilOk("PUT", "/kv/1", "sidecars")).isEqualTo("sidecars");
        assertThat(leader.terminate()).containsExactly(0, 0);
        assertThat(members.get(2).requestUntilOk("GET", "/kv/1", "")).isEqualTo("sidecars");
    }
}
