package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.testkit.Samples;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens a state directory of version 1. */
class StateSamplesTest {
    private static final Topology TOPOLOGY =
            new Topology(ClusterId.parse("1e35b09150920e2f"), Optional.empty(), Optional.empty(), Optional.empty());
    private static final RelayMember ADDED_THROUGH_API = member("c", "c", 25013, 25043, false);

    private final Path state;

    StateSamplesTest(@TempDir Path directory) throws IOException {
        state = Samples.copy("9380d353b/relay", directory.resolve("state"));
    }

    @Test
    void shouldReadDiscoveredMembership() {
        ClusterFile file = new ClusterFile(state);

        ClusterFile.Learned learned = file.read(TOPOLOGY).orElseThrow();

        assertThat(file.identity(Optional.empty(), Optional.empty()))
                .contains(new Identity(TOPOLOGY.cluster(), Optional.empty(), List.of(), Optional.empty()));
        assertThat(learned.members().values())
                .containsExactly(
                        member("9c6d028370992020", "a", 25010, 25020, false),
                        member("3537bf0c31102e90", "3537bf0c31102e90", 25012, 25022, true),
                        ADDED_THROUGH_API);
        assertThat(learned.former()).containsExactly(MemberId.parse("22bf69ba71337e49"));
    }

    @Test
    void shouldReadChangesMadeThroughApi() {
        assertThat(MemberDocument.file(state, TOPOLOGY).read())
                .isEqualTo(ChangesFile.Changes.<RelayMember>none()
                        .with(ADDED_THROUGH_API.id(), ADDED_THROUGH_API)
                        .without(MemberId.parse("d")));
    }

    private static RelayMember member(String id, String name, int frontend, int target, boolean learner) {
        return new RelayMember(MemberId.parse(id), name, List.of(url(frontend)), url(target), learner);
    }

    private static URI url(int port) {
        return URI.create("http://127.0.0.1:" + port);
    }
}
