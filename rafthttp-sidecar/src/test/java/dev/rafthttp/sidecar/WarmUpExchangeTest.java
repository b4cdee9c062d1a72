package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

class WarmUpExchangeTest {
    @Test
    void shouldNotRespondToOtherClients() throws IOException {
        try (WarmUpExchange exchange = new WarmUpExchange()) {
            WarmUpExchange.Node node = exchange.start(1, 2);
            URI api = URI.create("http://127.0.0.1:" + node.api().getPort());

            assertThat(List.of("GET /members", "GET /raft/probing", "POST /raft", "POST /raft/stream/message"))
                    .allMatch(request -> isRejected(node.peerUrl(), request));
            assertThat(List.of("GET /healthz", "GET /v1/status", "GET /v1/session"))
                    .allMatch(request -> isRejected(api, request));
        }
    }

    private static boolean isRejected(URI url, String request) {
        try (RawConnection client = RawConnection.to(url)) {
            return client.send(request + " HTTP/1.1\nHost: localhost\n\n").statusOrClosed() == RawConnection.CLOSED;
        }
    }
}
