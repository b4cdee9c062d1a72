package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.ReverseProxy;
import dev.rafthttp.testkit.ReverseProxy.Configuration;
import dev.rafthttp.testkit.ReverseProxy.Program;
import dev.rafthttp.testkit.WriteLoad;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests examples/etcd-raft with a default-configured nginx in front of each sidecar. */
@Tag("network")
class GoRaftBehindProxiesIT {
    private static final int WRITES = 200;

    private final Map<RaftMember, ReverseProxy> members = new LinkedHashMap<>();
    private final Set<Long> acknowledged = ConcurrentHashMap.newKeySet();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AfterEach
    void close() {
        members.keySet().forEach(RaftMember::close);
        members.values().forEach(ReverseProxy::close);
    }

    @Test
    void shouldKeepAcknowledgedWritesWhenLeaderIsKilled() throws Exception {
        startMembers();
        RaftMember first = members.keySet().iterator().next();
        String killed = await("a leader").atMost(RaftMember.TIMEOUT).until(first::leader, id -> !id.equals("0"));
        List<RaftMember> survivors = members.keySet().stream()
                .filter(member -> !member.id().equals(killed))
                .toList();

        WriteLoad load = WriteLoad.start(survivors.stream().map(this::client).toList(), Duration.ofMillis(10));
        try (load) {
            load.awaitMore(WRITES, RaftMember.TIMEOUT);
            members.keySet().stream()
                    .filter(member -> !survivors.contains(member))
                    .forEach(RaftMember::close);
            load.awaitMore(WRITES, RaftMember.TIMEOUT);
        }

        for (RaftMember survivor : survivors) {
            assertThat(survivor.leader()).isNotEqualTo(killed);
            assertThat(acknowledged)
                    .allSatisfy(number -> assertThat(survivor.requestUntilOk("GET", "/kv/" + number, ""))
                            .isEqualTo("value-" + number));
        }
        System.out.printf(
                "%d writes acknowledged and verified, %d rejected, longest gap %d ms%n",
                load.acknowledged(), load.failed(), load.longestGap().toMillis());
    }

    private void startMembers() throws Exception {
        Path program = new GoRaftIT().build(directory);
        for (String id : List.of("1", "2", "3")) {
            RaftMember member = new RaftMember(id, directory);
            members.put(member, new ReverseProxy(Program.NGINX, Configuration.DEFAULT, member.peers(), directory));
        }
        String urls = members.entrySet().stream()
                .map(each -> each.getKey().id() + "=" + each.getValue().url())
                .collect(Collectors.joining(","));
        for (Map.Entry<RaftMember, ReverseProxy> each : members.entrySet()) {
            each.getKey().startSidecar(each.getValue().url());
            each.getKey().startNode(program, urls);
        }
    }

    private WriteLoad.Client client(RaftMember member) {
        return number -> {
            member.put(Long.toString(number), "value-" + number);
            acknowledged.add(number);
        };
    }
}
