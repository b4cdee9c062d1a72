package dev.rafthttp.relay.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.eclipse.jetty.http.HttpURI;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PeerPathsTest {
    private static Route.Kind kind(PeerPaths paths, String method, String target) {
        return paths.route(method, HttpURI.build(method, target)).kind();
    }

    @ParameterizedTest
    @CsvSource({
        "GET:/metrics, GET, /metrics, EXTRA",
        "GET:/metrics, GET, /metrics/a, REJECTED",
        "GET:/metrics, POST, /metrics, REJECTED",
        "GET:/debug/*, GET, /debug/a/b, EXTRA",
        "GET:/debug/*, GET, /debugger, REJECTED",
        "HEAD:/version, HEAD, /version, PEER_API",
        "POST:/*, POST, /leases, PEER_API",
        "POST:/*, POST, /raft, MESSAGE",
        "POST:/*, POST, /raft/snapshot, SNAPSHOT",
        "POST:/*, POST, /raft/other, REJECTED",
        "POST:/*, POST, /a/../raft, REJECTED",
        "PUT:/*, PUT, /raft, REJECTED",
        "GET:/*, GET, /raft/stream/message/b, STREAM",
    })
    void shouldApplyExtraRuleWithoutBypassingRaftChecks(String rule, String method, String target, Route.Kind kind) {
        assertThat(kind(PeerPaths.ETCD.with(rule), method, target)).isEqualTo(kind);
    }

    @Test
    void shouldReturnExtendedCopyWhenRuleIsAdded() {
        PeerPaths first = PeerPaths.ETCD.with("GET:/a");

        assertThat(kind(first.with("GET:/b"), "GET", "/a")).isEqualTo(Route.Kind.EXTRA);
        assertThat(kind(first, "GET", "/b")).isEqualTo(Route.Kind.REJECTED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PUT:/raft",
                "POST:/raft/*",
                "GET:/raft/other",
                "GET:/a/../raft",
                "GET:/%72aft",
                "GET:/a*",
                "get:/a",
                "/a",
                "GET:"
            })
    void shouldRejectInvalidPathRule(String rule) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PeerPaths.ETCD.with(rule))
                .withMessage("invalid path rule \"" + rule + "\": expected " + PeerPaths.EXPECTED);
    }
}
