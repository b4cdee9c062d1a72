package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.rafthttp.ClusterId;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembersFileTest {
    private static final Topology ALONE = alone("c1");

    @TempDir
    private Path directory;

    private static Topology alone(String cluster) {
        return new Topology(ClusterId.parse(cluster), Optional.empty(), Optional.empty(), Optional.empty());
    }

    @Test
    void shouldRoundTripChangesInNewDirectory() {
        Path state = directory.resolve("new/state");
        RelayMember member =
                Relays.member(Relays.B, URI.create("http://127.0.0.1:11381"), URI.create("http://127.0.0.1:21381"));
        ChangesFile.Changes<RelayMember> changes =
                ChangesFile.Changes.<RelayMember>none().with(Relays.B, member).without(Relays.C);

        MemberDocument.file(state, ALONE).write(changes);

        assertThat(MemberDocument.file(state, ALONE).read()).isEqualTo(changes);
        assertThat(state).isDirectoryNotContaining("glob:**.new");
    }

    @Test
    void shouldUseApiFieldNameForNextHop() throws IOException {
        ChangesFile.Changes<RelayMember> changes = ChangesFile.Changes.<RelayMember>none()
                .with(
                        Relays.B,
                        Relays.member(
                                Relays.B, URI.create("http://127.0.0.1:11381"), URI.create("http://127.0.0.1:21381")));

        MemberDocument.file(directory, ALONE).write(changes);

        assertThat(Files.readString(directory.resolve("members.json")).replaceAll("\\s", ""))
                .contains("\"target\":\"http://127.0.0.1:21381\"");
    }

    @Test
    void shouldAcceptHttpsNextHopWhenListenersArePlain() {
        Topology dialOnlyTls = new Topology(
                ALONE.cluster(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(PeerTls.trustOnly(directory)),
                PeerPaths.ETCD,
                true,
                Optional.empty());
        ChangesFile.Changes<RelayMember> changes = ChangesFile.Changes.<RelayMember>none()
                .with(
                        Relays.B,
                        Relays.member(Relays.B, URI.create("http://127.0.0.1:11381"), URI.create("https://b:443")));

        MemberDocument.file(directory, dialOnlyTls).write(changes);

        assertThat(MemberDocument.file(directory, dialOnlyTls).read()).isEqualTo(changes);
    }

    @Test
    void shouldReturnNoChangesWhenFileIsMissing() {
        assertThat(MemberDocument.file(directory, ALONE).read()).isEqualTo(ChangesFile.Changes.none());
    }

    @Test
    void shouldReportPathWhenFileIsInvalid() throws IOException {
        Files.writeString(
                directory.resolve("members.json"), "{\"cluster\":\"c1\",\"put\":[{\"id\":\"zz\"}],\"removed\":[]}");

        assertThatExceptionOfType(StateFileException.class)
                .isThrownBy(() -> MemberDocument.file(directory, ALONE).read())
                .withMessageContaining("members.json")
                .withMessageContaining("repair or move the file");
    }

    @Test
    void shouldReportDuplicateJsonKey() throws IOException {
        Files.writeString(
                directory.resolve("members.json"),
                "{\"cluster\":\"c1\",\"put\":[],\"removed\":[\"a\"],\"removed\":[]}");

        assertThatExceptionOfType(StateFileException.class)
                .isThrownBy(() -> MemberDocument.file(directory, ALONE).read())
                .withMessageContaining("duplicate JSON key $.removed");
    }

    @Test
    void shouldRejectFileFromDifferentCluster() {
        MemberDocument.file(directory, alone("c2")).write(ChangesFile.Changes.none());

        assertThatExceptionOfType(StateFileException.class)
                .isThrownBy(() -> MemberDocument.file(directory, ALONE).read())
                .withMessage(directory.resolve("members.json") + " belongs to cluster c2, not c1; use a different"
                        + " --state-dir or move the file");
    }
}
