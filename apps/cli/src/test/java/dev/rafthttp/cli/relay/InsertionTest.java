package dev.rafthttp.cli.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.rafthttp.relay.discovery.MemberList;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the generated plan text. InsertionIT in tests/interop runs the plans against real etcd. */
class InsertionTest {
    /** Returns the plan for a space-separated list of {@code NAME=URL} members. */
    private static List<String> plan(String members, int offset) {
        List<String> json = new ArrayList<>();
        for (String member : members.split(" ", -1)) {
            String[] parts = member.split("=", 2);
            json.add("{\"ID\":%d,\"name\":\"%s\",\"peerURLs\":[\"%s\"]}"
                    .formatted(10 + json.size(), parts[0], parts[1]));
        }
        String list = "{\"header\":{\"cluster_id\":18446744073709551615},\"members\":" + json + "}";
        return new InsertionPlan(
                        MemberList.parseEtcdctl(list.getBytes(StandardCharsets.UTF_8)),
                        new InsertionPlan.Ports(offset, 11_380, 2_480))
                .lines();
    }

    @Test
    void shouldPlanOneRelayPerMemberWhenHostsDiffer() {
        assertThat(String.join("\n", plan("b=https://[fd00::2]:2380 a=https://one:2380", 10_000)))
                .startsWith("# Cluster ffffffffffffffff: one relay on each member's host.")
                .containsSubsequence(
                        "--local a --listen-uplink https://one:2480",
                        "--uplinks b=https://[fd00::2]:2480",
                        "--targets a=https://127.0.0.1:21380,a=https://one:2380",
                        "--peer-cert-file FILE",
                        "etcdctl member update b --peer-urls=https://127.0.0.1:11380",
                        "etcd OPTIONS --listen-peer-urls https://127.0.0.1:21380",
                        "etcdctl member update a --peer-urls=https://127.0.0.1:11381");
    }

    @ParameterizedTest
    @CsvSource({
        "a=http://x:1 b=http://x:2, 1, 'port conflict for member a: ports [1, 2, 2, 3]'",
        "a=http://x:60000, 10000, port 70000",
        "a=http://x:1 b=http://x:2 c=http://y:1, 10, 3 members are on 2 hosts",
        "a=http://x:1 b=https://y:1, 10, http and https",
        "a=http://x:1 a=http://y:1, 10, names are not unique",
        "a=http://x:1 =http://y:1, 10, member b has no valid name",
        "$(reboot)=http://x:1, 10, member a has no valid name",
        "a=unix://x:1, 10, 0 http(s) peer URLs"
    })
    void shouldRejectUnsupportedCluster(String members, int offset, String expected) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> plan(members, offset))
                .withMessageContaining(expected);
    }
}
