package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.FreeUrls;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.eclipse.jetty.server.Handler;
import org.junit.jupiter.api.Test;

/** Tests the API on IPv6 loopback, which is unavailable in many containers. */
class Ipv6ApiIT {
    /** HTTP/1.0 health checks may omit Host. Jetty then derives the host from the local address. */
    @Test
    void shouldAcceptRequestWithoutHostHeader() throws Exception {
        URI url = URI.create("http://[::1]:" + FreeUrls.next().getPort());
        try (ApiServer server = new ApiServer(url, Optional.empty(), Optional.empty(), new Handler.Sequence())) {
            server.start();
            try (Socket client = new Socket(url.getHost(), url.getPort())) {
                client.setSoTimeout(20_000);
                client.getOutputStream().write("GET /unknown HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

                assertThat(new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                        .startsWith("HTTP/1.1 404 ");
            }
        }
    }
}
