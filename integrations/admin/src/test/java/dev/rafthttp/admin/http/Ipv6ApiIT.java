package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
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
            assertThat(RawConnection.exchange(url, "GET /unknown HTTP/1.0\r\n\r\n"))
                    .startsWith("HTTP/1.1 404 ");
        }
    }
}
