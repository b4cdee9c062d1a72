package dev.rafthttp.interop;

import dev.rafthttp.testkit.MembershipSequence;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random sequences of membership changes against an etcd cluster behind relays. Consecutive seeds alternate
 * between the oldest and the newest etcd version.
 */
@Tag("etcd")
class RelaySequencesIT {
    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    static Stream<Arguments> sequences() {
        List<String> versions = EtcdRelease.versions();
        return MembershipSequence.seeds().boxed().flatMap(seed -> {
            String version = versions.get(seed % 2 == 0 ? 0 : versions.size() - 1);
            return Stream.of(Topology.Form.FOLLOWING_RELAY, Topology.Form.FOLLOWING_RELAY_EACH)
                    .map(form -> Arguments.of(seed, version, form));
        });
    }

    @ParameterizedTest
    @MethodSource("sequences")
    void shouldConvergeWhenMembersChangeAndRestart(long seed, String version, Topology.Form form) {
        try (RelayedCluster cluster = new RelayedCluster(version, form, directory)) {
            new MembershipSequence(seed).run(cluster);
        }
    }

    @Test
    void shouldFindLocalMemberWhenUrlChangedWhileRelayWasDown() {
        String version = EtcdRelease.forTests().version();
        try (RelayedCluster cluster = new RelayedCluster(version, Topology.Form.FOLLOWING_RELAY_EACH, directory)) {
            cluster.stop(1);
            cluster.move(1, 4);

            cluster.start(1);

            cluster.awaitConvergence();
        }
    }
}
