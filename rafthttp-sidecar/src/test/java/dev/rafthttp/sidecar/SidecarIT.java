package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** End-to-end tests of two sidecars over loopback HTTP. */
class SidecarIT extends SidecarPair {

    @Test
    void shouldDropMessageThatExceedsLimitOfPeer() throws Exception {
        int maxMessage = 64 << 10;
        Message large = Sidecars.message(1).toBuilder()
                .setContext(ByteString.copyFrom(new byte[2 * maxMessage]))
                .build();
        a();
        b(Sidecars.with(optionsOfB(), builder -> builder.maxMessageBytes(maxMessage)));
        awaitStreams();
        TestNode in = receiver();

        try (LogLines log = LogLines.named("dev.rafthttp")) {
            send(large);
            await().atMost(AWAIT_TIMEOUT)
                    .until(() -> log.texts().stream().anyMatch(line -> line.contains("member b is " + maxMessage)));
        }
        assertThat(sender().nextLoss(DropReason.TOO_LARGE).getDetail()).contains(Integer.toString(maxMessage));
        sendUntilReceived(2);
        HttpResponse<String> posted = http.send(
                HttpRequest.newBuilder(peerB.resolve("/raft"))
                        .header("X-Etcd-Cluster-ID", "cafe")
                        .header("X-Server-From", Sidecars.A.toString())
                        .header("X-Server-Version", "3.6.0")
                        .header("X-Min-Cluster-Version", "3.0.0")
                        .header("Content-Type", "application/protobuf")
                        .POST(HttpRequest.BodyPublishers.ofByteArray(new byte[maxMessage + 1]))
                        .build(),
                BodyHandlers.ofString());

        assertThat(in.nextMessage()).isEqualTo(Sidecars.message(2));
        assertThat(posted.statusCode()).isEqualTo(413);
        assertThat(posted.body()).contains(Integer.toString(maxMessage));
    }

    @Test
    void shouldShowMemberNamesInStatusAndStartupLog() throws Exception {
        try (LogLines log = LogLines.of(Sidecar.class)) {
            a();

            assertThat(log.texts())
                    .anySatisfy(line -> assertThat(line)
                            .contains("sidecar for member anna (a)")
                            .contains("peers [bert (b)]"));
        }
        JsonObject status = json(get(nodeA.resolve("/v1/status")));
        assertThat(status.get("name").getAsString()).isEqualTo("anna");
        JsonObject peer = status.getAsJsonArray("peers").get(0).getAsJsonObject();
        assertThat(peer.get("name").getAsString()).isEqualTo("bert");
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> json(get(nodeA.resolve("/v1/status")))
                        .getAsJsonArray("peers")
                        .get(0)
                        .getAsJsonObject()
                        .getAsJsonObject("lanes")
                        .getAsJsonObject("message")
                        .has("lastFailure"));
    }

    /** The socket is first bound to a temporary path, which must also fit within the path length limit. */
    @Test
    void shouldListenOnUnixSocketWithMaximumPathLength() throws Exception {
        int left = 102 - directory.toString().length() - "//a.sock".length();
        Path socket = Files.createDirectory(directory.resolve("x".repeat(left))).resolve("a.sock");
        start(Sidecars.options(
                Sidecars.A, peerA, Sidecars.B, peerB, URI.create("unix:" + socket), directory, Optional.empty()));

        assertThat(socket.toString()).hasSize(102);
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            assertThat(channel.isConnected()).isTrue();
        }
    }

    @Test
    void shouldCreateOwnerOnlyUnixSocketAndDeleteOnClose() throws Exception {
        Path socket = directory.resolve("node.sock");
        MemberId member = Sidecars.A;
        Sidecar sidecar = start(Sidecars.options(
                member, peerA, Sidecars.B, peerB, URI.create("unix:" + socket), directory, Optional.empty()));

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket)))
                .isEqualTo("rw-------");
        assertThat(RawConnection.exchange(URI.create("unix:" + socket), "GET /healthz HTTP/1.0\n\n"))
                .startsWith("HTTP/1.1 200");
        sidecar.close();
        assertThat(socket).doesNotExist();
    }
}
