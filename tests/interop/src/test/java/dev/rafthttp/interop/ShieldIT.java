package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a relay blocks malformed peer traffic that would crash etcd. */
@Tag("etcd")
class ShieldIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** An AppEntries frame with an entry count too large to allocate. */
    private static final byte[] HUGE_ENTRY_COUNT =
            ByteBuffer.allocate(9).put((byte) 1).putLong(Long.MAX_VALUE).array();

    /** A MsgApp frame with five bytes of invalid protobuf. */
    private static final byte[] INVALID_PROTOBUF = ByteBuffer.allocate(14)
            .put((byte) 2)
            .putLong(5)
            .put(new byte[] {-1, -1, -1, -1, -1})
            .array();

    private final EtcdRelease release = EtcdRelease.forTests();

    @TempDir
    private Path directory;

    private static String clusterOf(EtcdCluster cluster) {
        return Long.toHexString(Long.parseUnsignedLong(cluster.etcdctl()
                .json("member", "list")
                .getAsJsonObject()
                .getAsJsonObject("header")
                .get("cluster_id")
                .getAsString()));
    }

    private static List<EtcdMember> others(EtcdCluster cluster) {
        return List.of(cluster.member("a"), cluster.member("b"));
    }

    @Test
    void shouldCrashUnprotectedEtcdWithHugeEntryCount() throws Exception {
        try (EtcdCluster cluster = EtcdCluster.start(release, Topology.Form.DIRECT, directory)) {
            String id = clusterOf(cluster);
            EtcdMember attacker = cluster.member("c");
            attacker.process().kill();

            try (MaliciousMember member =
                    new MaliciousMember(attacker.urls().real(), release.clusterVersion(), id, HUGE_ENTRY_COUNT)) {
                await().atMost(TIMEOUT).until(() -> member.served() > 0);
                await().atMost(TIMEOUT)
                        .until(() -> others(cluster).stream()
                                .anyMatch(each -> !each.process().isAlive()));
            }
        }
    }

    @Test
    void shouldProtectEtcdFromMalformedTraffic() throws Exception {
        try (EtcdCluster cluster = EtcdCluster.start(release, Topology.Form.ONE_RELAY, directory)) {
            String id = clusterOf(cluster);
            EtcdMember attacker = cluster.member("c");
            MemberId from = MemberId.parse(cluster.idOf(attacker));
            attacker.process().kill();

            assertSurvives(cluster, attacker, release.clusterVersion(), id, HUGE_ENTRY_COUNT);
            assertSurvives(cluster, attacker, release.clusterVersion(), id, INVALID_PROTOBUF);
            assertSurvives(cluster, attacker, "x", id, new byte[0]);
            assertSurvivesWrongWireType(cluster, attacker, from, id);
            assertSurvivesOversizedSnapshot(cluster, from, id);
        }
    }

    /** Sends a MsgApp whose term field has the wrong wire type, which protobuf-java parses as an unknown field. */
    private void assertSurvivesWrongWireType(EtcdCluster cluster, EtcdMember attacker, MemberId from, String id)
            throws Exception {
        byte[] message = Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(from.value())
                .setTo(MemberId.parse(cluster.idOf(cluster.member("a"))).value())
                .mergeFrom(new byte[] {0x22, 0})
                .build()
                .toByteArray();
        byte[] frame = ByteBuffer.allocate(9 + message.length)
                .put((byte) 2)
                .putLong(message.length)
                .put(message)
                .array();
        try (MaliciousMember member =
                new MaliciousMember(attacker.urls().real(), release.clusterVersion(), id, frame)) {
            await().atMost(TIMEOUT)
                    .until(() -> member.served() > 0
                            && cluster.topology()
                                    .relays()
                                    .get(0)
                                    .status()
                                    .toString()
                                    .contains("\"malformed\""));
        }
        assertHealthy(cluster);
    }

    /** Posts a snapshot whose length prefix declares a 1 TiB message. Tries several variants of the request line. */
    private void assertSurvivesOversizedSnapshot(EtcdCluster cluster, MemberId from, String id) throws IOException {
        URI frontend = cluster.member("a").urls().frontend();
        for (String line : List.of("POST /raft/snapshot", "post /raft/snapshot", "POST /raft%2fsnapshot")) {
            try (RawConnection socket = RawConnection.to(frontend)) {
                String headers = line + " HTTP/1.1\r\nHost: a\r\nContent-Length: 8\r\nX-Server-From: "
                        + from + "\r\nX-Server-Version: " + release.clusterVersion()
                        + "\r\nX-Etcd-Cluster-ID: " + id + "\r\n\r\n";
                socket.send(headers);
                socket.send(ByteBuffer.allocate(8).putLong(1L << 40).array());
                assertThat(socket.bytes(11)).as(line).asString().isEqualTo("HTTP/1.1 40");
            }
        }
        assertHealthy(cluster);
    }

    private void assertSurvives(EtcdCluster cluster, EtcdMember attacker, String version, String id, byte[] stream)
            throws Exception {
        try (MaliciousMember member = new MaliciousMember(attacker.urls().real(), version, id, stream)) {
            await().atMost(TIMEOUT).until(() -> member.served() >= 2);
        }
        assertHealthy(cluster);
    }

    private static void assertHealthy(EtcdCluster cluster) {
        assertThat(others(cluster)).allMatch(each -> each.process().isAlive());
        // Retry, because an election may still be in progress if the killed member was the leader.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThatCode(
                                () -> cluster.etcdctl(cluster.member("a")).run("put", "key", "value"))
                        .doesNotThrowAnyException());
    }
}
