package dev.rafthttp.admin.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class LoopbackUrlsIT {
    /** Without the reservation, a test in another process could bind the port before the member does. */
    @Test
    void shouldReserveAllocatedPortForServer() throws IOException {
        int port = LoopbackUrls.free(1).get(0).getPort();

        assertThat(LoopbackUrls.claim(port)).isFalse();
        try (ServerSocket server = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThat(server.isBound()).isTrue();
        }
    }
}
