package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.fixture.OddHeaders;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that malformed headers cause client errors on both the node and peer ports. */
@Tag("stress")
class OddHeadersIT extends SidecarPair {
    @BeforeEach
    void start() throws Exception {
        a();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"GET /v1/session", "GET /v1/events", "GET /v1/tap", "GET /v1/status", "PUT /v1/snapshot-rate"})
    void shouldNotReturn5xxWhenNodeSendsMalformedHeader(String request) throws Exception {
        assertThat(OddHeaders.findServerErrors(nodeA, request)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET /version",
                "GET /members",
                "POST /raft",
                "POST /raft/snapshot",
                "POST /raft/stream/message",
                "GET /raft/stream/message/b"
            })
    void shouldNotReturn5xxWhenPeerSendsMalformedHeader(String request) throws Exception {
        String asPeer = request + "\nX-Server-From: b\nX-Server-Version: 3.6.0\nX-Etcd-Cluster-ID: cafe\nX-Raft-To: a";

        assertThat(OddHeaders.findServerErrors(peerA, asPeer)).isEmpty();
    }
}
