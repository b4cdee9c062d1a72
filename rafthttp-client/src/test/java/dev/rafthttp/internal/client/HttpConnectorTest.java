package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Dialect;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the probe that decides whether a peer is back at a configured URL. */
class HttpConnectorTest {
    private final TransportRuntime runtime =
            Transports.runtime(Transports.config().build());
    private final PeerHttpClient client = new PeerHttpClient(runtime);

    @BeforeEach
    void start() throws Exception {
        runtime.start();
        client.start();
    }

    @AfterEach
    void close() throws Exception {
        client.stop();
        runtime.close();
    }

    private void assertFound(URI url, boolean expected) {
        PeerEnvironment environment = runtime.environment();
        Peer peer = new Peer(
                environment,
                Transports.REMOTE,
                List.of(url),
                Dialect.PUSH,
                false,
                (to, message, outcome) -> outcome.failed(new IllegalStateException("unexpected post")));
        CompletableFuture<Boolean> found = new CompletableFuture<>();

        new HttpConnector(environment, client.jetty(), new RequestHeaders(environment), peer)
                .findPeer(url, found::complete);

        assertThat(found).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"200, c1, b2, true", "200, c1, b3, false", "200, c2, b2, false", "503, c1, b2, false"})
    void shouldFindPeerOnlyWhenResponseIdentifiesIt(int status, String cluster, String member, boolean expected)
            throws Exception {
        try (ScriptedPeer server = ScriptedPeer.listening()) {
            server.respond(
                    ScriptedPeer.PROBE,
                    "HTTP/1.1 %d Status\r\n%s: %s\r\n%s: %s\r\nContent-Length: 0\r\n\r\n"
                            .formatted(status, Protocol.CLUSTER_ID, cluster, Protocol.SERVER_FROM, member));

            assertFound(server.url(), expected);
        }
    }

    @Test
    void shouldNotFindPeerWhenNothingListens() {
        assertFound(Transports.NOWHERE, false);
    }
}
