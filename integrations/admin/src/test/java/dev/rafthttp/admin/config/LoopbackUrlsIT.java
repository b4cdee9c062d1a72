package dev.rafthttp.admin.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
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

    @Test
    void shouldReturnUsablePortsWhileAnotherThreadStartsProcesses() throws IOException {
        AtomicBoolean isDone = new AtomicBoolean();
        CompletableFuture<Void> starter = CompletableFuture.runAsync(() -> {
            while (!isDone.get()) {
                Command.of("true").check();
            }
        });
        try {
            for (int i = 0; i < 1_000; i++) {
                new ServerSocket(LoopbackUrls.free(1).get(0).getPort(), 1, InetAddress.getLoopbackAddress()).close();
            }
        } finally {
            isDone.set(true);
            starter.join();
        }
    }
}
