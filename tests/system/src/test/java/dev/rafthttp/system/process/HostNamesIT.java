package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.SidecarLauncher;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests host names that etcd accepts but RFC 2396 forbids. The names are resolved from a hosts file. */
@Tag("network")
class HostNamesIT extends SidecarFixture {
    private ChildProcess start(String id, URI node, String dialect, String... peers) throws IOException {
        Path hosts = Files.writeString(
                directory.resolve("hosts"), "127.0.0.1 localhost\n127.0.0.1 galera_etcd\n127.0.0.1 node.1\n");
        ChildProcess sidecar = SidecarLauncher.member(id, "cafe")
                .options("--peer=" + peers[0], "--peer=" + peers[1])
                .options("--peer-dialect=" + dialect, "--server-version=3.4.23")
                .listenNode(node)
                .snapshotDir(directory.resolve("snapshots-" + id))
                .fromClassPath("-Xmx128m", "-Djdk.net.hosts.file=" + hosts)
                .start(directory.resolve(id + ".log"));
        running.add(sidecar);
        return sidecar;
    }

    @ParameterizedTest
    @ValueSource(strings = {"push", "etcd"})
    void shouldDeliverMessagesWhenHostNamesViolateRfc2396(String dialect) throws Exception {
        String a = "a=http://galera_etcd:" + peerA.getPort();
        String b = "b=http://node.1:" + peerB.getPort();
        ChildProcess first = start("a", nodeA, dialect, a, b);
        ChildProcess second = start("b", nodeB, dialect, a, b);
        first.awaitHealthy(nodeA);
        second.awaitHealthy(nodeB);
        TestNode sender = attach(optionsOfA());
        TestNode receiver = attach(optionsOfB());
        awaitStreams();
        // Retry, because sidecar b may time out a stream after one second on a loaded machine.
        await().atMost(AWAIT_TIMEOUT).until(() -> {
            sender.send(Sidecars.message(1));
            return firstPeerOf(nodeB).get("received").getAsLong() > 0;
        });

        sender.send(LongStream.rangeClosed(2, 100).mapToObj(Sidecars::message).toArray(Message[]::new));

        for (long index = 2; index <= 100; index++) {
            Message message = receiver.nextMessage();
            // Skip duplicates of the first message. A retry that was sent as a POST is not ordered relative to the
            // stream, so it can arrive at any time.
            while (message.equals(Sidecars.message(1))) {
                message = receiver.nextMessage();
            }
            assertThat(message).isEqualTo(Sidecars.message(index));
        }
        assertThat(get(peerA.resolve("/version")).body())
                .isEqualTo("{\"etcdserver\":\"3.4.23\",\"etcdcluster\":\"3.0.0\",\"storage\":\"unknown\"}");
        assertThat(get(nodeA.resolve("/v1/status")).body()).contains("http://node.1:" + peerB.getPort());
    }
}
