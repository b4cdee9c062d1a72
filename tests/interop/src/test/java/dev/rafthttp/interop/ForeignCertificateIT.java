package dev.rafthttp.interop;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Command;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the newest etcd behind relays with mutual TLS, whose CA has also issued a certificate to another service. */
@Tag("etcd")
class ForeignCertificateIT {
    private static final String LOOPBACK = "127.0.0.1";

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @ParameterizedTest
    @EnumSource(names = {"FOLLOWING_RELAY_TLS", "FOLLOWING_RELAY_EACH_TLS"})
    void shouldPromoteLearnerThroughFollowerWhenForeignCertificateIsRejected(Topology.Form form) {
        List<String> versions = EtcdRelease.versions();
        EtcdRelease newest = EtcdRelease.of(versions.get(versions.size() - 1));
        try (EtcdCluster cluster = EtcdCluster.start(newest, form, directory, EtcdCluster.STABLE_LEADER_FLAGS)) {
            FollowingTopology topology = (FollowingTopology) cluster.topology();
            EtcdMember leader = cluster.leader();
            EtcdMember follower = cluster.followers().get(0);
            Host client = follower.urls().host();
            EtcdMember learner = cluster.addLearner("d");
            String id = cluster.idOf(learner);

            PeerCertificates ca = topology.certificates();
            assertOnlyMemberIsServed(
                    client, leader.urls().frontend(), ca.issue("member", LOOPBACK), ca.issue("shop", "192.0.2.7"), id);
            if (topology.isRelayPerMember()) {
                assertOnlyMemberIsServed(
                        client,
                        topology.uplink(leader.urls()),
                        ca.issue("relay", client.address()),
                        ca.issue("shop", LOOPBACK),
                        id);
            }

            // This fails if the foreign certificate has already promoted the learner.
            cluster.promote(learner, follower);

            cluster.awaitHealthy();
            assertThat(cluster.etcdctl(learner).run("put", "key", "value")).isEqualTo("OK");
            cluster.assertSameHash();
        }
    }

    private static void assertOnlyMemberIsServed(
            Host client, URI listener, PeerTls member, PeerTls foreign, String learner) {
        assertThat(curl(client, member, "GET", listener.resolve("/members")))
                .contains("peerURLs")
                .endsWith("200");
        for (String request : List.of(
                "GET /raft/probing",
                "GET /version",
                "GET /members",
                "GET /members/hashkv",
                "GET /downgrade/enabled",
                "POST /members/promote/" + Long.toUnsignedString(Long.parseUnsignedLong(learner, 16)),
                "POST /leases",
                "POST /leases/internal")) {
            String[] methodAndPath = request.split(" ", 2);
            assertThat(curl(client, foreign, methodAndPath[0], listener.resolve(methodAndPath[1])))
                    .as("%s at %s", request, listener)
                    .isEqualTo("certificate belongs to no member\n412");
        }
    }

    /** Returns the response body followed by the status. */
    private static String curl(Host host, PeerTls tls, String method, URI url) {
        List<Object> command = new ArrayList<>(host.prefix());
        command.addAll(List.of("curl", "-sS", "--noproxy", "*", "-w", "%{http_code}", "-X", method, url));
        command.addAll(List.of("--cert", certFile(tls), "--key", keyFile(tls)));
        command.addAll(List.of("--cacert", tls.trustedCaFile().orElseThrow()));
        return Command.of(command).timeout(ClusterScenarios.TIMEOUT).check();
    }
}
