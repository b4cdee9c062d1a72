package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ServerVersion;
import dev.rafthttp.interop.follower.EmbeddedFollower;
import dev.rafthttp.interop.follower.Founders;
import dev.rafthttp.tls.PeerTls;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests a Java member in an etcd cluster over plain HTTP. */
class JavaMemberIT extends JavaMemberInterop<EmbeddedFollower> {
    @Override
    Optional<PeerTls> tls(String name) {
        return Optional.empty();
    }

    @Override
    EmbeddedFollower javaMember(String name, Founders founders) {
        return new EmbeddedFollower(name, founders, ServerVersion.parse(release.version()), tlsFiles(name));
    }

    @Test
    void shouldKeepQuorumWhenEitherEtcdMemberIsDown() {
        assertThat(voters()).contains(java.id().toString()).hasSize(3);
        put(a, "all-up", 300, 64);
        put(b, "large", 3, 1_000_000);
        // The cluster version would remain 3.0 if etcd could not read the Java member's version.
        awaitClusterVersion(release.clusterVersion());

        EtcdMember first = leader();
        assertQuorumWithout(other(first), first, "follower-down");
        EtcdMember second = leader();
        assertQuorumWithout(second, other(second), "leader-down");
        EtcdMember third = leader();
        assertQuorumWithout(other(third), third, "other-down");

        assertNoWarnings();
        assertThat(java.removals()).isEmpty();
    }
}
