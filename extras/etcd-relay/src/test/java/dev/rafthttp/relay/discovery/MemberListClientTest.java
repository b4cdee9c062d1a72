package dev.rafthttp.relay.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.testkit.SocketServer;
import dev.rafthttp.tls.PeerTls;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberListClientTest {
    @Test
    void shouldNotConnectToHttpTargetWhenRelayHasMutualTls(@TempDir Path directory) {
        PeerTls tls = new TestCa("ca").mutual(directory, "relay", "127.0.0.1");
        try (SocketServer plain = SocketServer.bind(0);
                RelayThreads threads = new RelayThreads();
                MemberListClient client = new MemberListClient(Optional.of(tls), Optional.empty(), true, threads)) {
            plain.start(socket -> {});
            threads.start();

            MemberListClient.Reply reply =
                    client.fetchFromTarget(plain.url(), Optional.empty()).join();

            assertThat(reply.failure()).contains("mutual TLS requires an https URL");
            assertThat(plain.connections()).isEmpty();
        }
    }
}
