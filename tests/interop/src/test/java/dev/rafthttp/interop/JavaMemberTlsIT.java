package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.interop.follower.EmbeddedFollower;
import dev.rafthttp.interop.follower.Founders;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a Java member in an etcd cluster with mutual TLS. */
@Tag("etcd")
class JavaMemberTlsIT extends JavaMemberInterop<EmbeddedFollower> {
    /**
     * Matches log lines about rejected connections and aborted handshakes. Handshake timeouts are excluded because a
     * busy machine can cause them. etcd has enforced a 10 s handshake timeout since versions 3.5.33, 3.6.14 and 3.7.1.
     */
    private static final Pattern REJECTED = Pattern.compile("rejected connection(?!.*i/o timeout)");

    private static final Pattern DISCONNECTED = Pattern.compile("connection reset by peer|broken pipe|EOF");

    private final TestCa ca = new TestCa("ca");

    @Override
    Optional<PeerTls> tls(String name) {
        return Optional.of(ca.mutual(directory, "tls-" + name, "127.0.0.1").toBuilder()
                .renewal(Duration.ofSeconds(4))
                .build());
    }

    @Override
    EmbeddedFollower javaMember(String name, Founders founders) {
        return new EmbeddedFollower(name, founders, ServerVersion.parse(release.version()), tlsFiles(name));
    }

    @Test
    void shouldKeepQuorumWithMutualTls() throws Exception {
        assertThat(voters()).contains(java.id().toString()).hasSize(3);
        put(a, "all-up", 300, 64);
        put(b, "large", 3, 1_000_000);
        assertPutsApplied();

        EtcdMember leader = leader();
        EtcdMember follower = other(leader);
        assertThat(rejected(leader)).isEmpty();
        assertQuorumWithout(follower, leader, "follower-down");

        assertNoWarnings();
        assertThat(rejected(follower)).isEmpty();
        // The follower may have been killed during a handshake.
        assertThat(rejected(leader)).allMatch(DISCONNECTED.asPredicate());
        await().untilAsserted(() -> assertThat(java.status().peers()).hasSize(2).allSatisfy(peer -> {
            assertThat(peer.urls().get(0).getScheme()).isEqualTo("https");
            assertThat(peer.lanes().get(Lane.MESSAGE).attached()).isTrue();
            assertThat(peer.probe().filter(ProbeStatus::healthy)).isPresent();
        }));
        assertThat(java.removals()).isEmpty();
    }

    @Test
    void shouldReopenAllStreamsWhenCertificateIsRenewed() {
        awaitStreamsEstablished(Instant.EPOCH);
        Instant renewed = Instant.now();

        ca.mutual(directory, "tls-c", "127.0.0.1");

        awaitStreamsEstablished(renewed);
        put(a, "renewed", 100, 64);
        assertPutsApplied();
    }

    private static List<String> rejected(EtcdMember member) throws IOException {
        return Files.readAllLines(member.log()).stream()
                .filter(REJECTED.asPredicate())
                .toList();
    }

    private void awaitStreamsEstablished(Instant since) {
        for (EtcdMember member : List.of(a, b)) {
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() -> assertThat(LogScan.lines(member.name(), member.log(), since))
                            .filteredOn(line -> line.message().startsWith("established TCP streaming connection"))
                            .filteredOn(line -> line.text().contains(java.id().toString()))
                            .hasSizeGreaterThanOrEqualTo(4));
        }
    }
}
