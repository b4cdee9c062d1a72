package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.SocketServer;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.jetty.server.Request;
import org.junit.jupiter.api.Test;

class MetricsServerTest {
    private static final String SCRAPE = "GET /metrics HTTP/1.1\r\nHost: member.example\r\n\r\n";

    private static final Request.Handler ACCEPT_ALL = (request, response, callback) -> {
        callback.succeeded();
        return true;
    };

    private final URI url = FreeUrls.next();

    @Test
    void shouldEvictOldestClientWhenConnectionsExceedLimit() {
        List<RawConnection> clients = new ArrayList<>();
        try (MetricsServer server = new MetricsServer(List.of(url), ACCEPT_ALL)) {
            server.start();

            while (clients.size() <= MetricsServer.MAX_CONNECTIONS) {
                RawConnection client = RawConnection.to(url);
                clients.add(client);
                assertThat(client.send(SCRAPE).headers()).startsWith("HTTP/1.1 200");
            }

            assertThat(clients.get(0).send(SCRAPE).statusOrClosed()).isEqualTo(RawConnection.CLOSED);
        } finally {
            clients.forEach(RawConnection::close);
        }
    }

    @Test
    void shouldNameUrlAndReleaseOthersWhenAddressIsInUse() {
        try (SocketServer occupant = SocketServer.bind(0);
                MetricsServer server = new MetricsServer(List.of(url, occupant.url()), ACCEPT_ALL)) {
            assertThatExceptionOfType(CannotListenException.class)
                    .isThrownBy(server::bind)
                    .satisfies(e -> assertThat(e.urls()).containsExactly(occupant.url()));
        }

        try (SocketServer successor = SocketServer.bind(url.getPort())) {
            assertThat(successor.url()).hasPort(url.getPort());
        }
    }
}
