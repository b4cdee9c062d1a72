package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends a 1 GiB snapshot through a relay process with a 128 MiB heap. */
@Tag("stress")
class RelayLargeSnapshotIT {
    private static final long GIB = 1L << 30;
    private static final int CHUNK = 1 << 20;

    @TempDir
    private Path directory;

    @Test
    void shouldForwardSnapshotLargerThanHeap() throws Exception {
        URI frontend = Relays.freeUrl();
        AtomicLong received = new AtomicLong();
        HttpServer member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        member.createContext("/raft/snapshot", exchange -> {
            received.set(exchange.getRequestBody().transferTo(OutputStream.nullOutputStream()));
            exchange.getResponseHeaders().set("X-Etcd-Cluster-ID", "cafe");
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        member.start();
        try (ChildProcess relay = relay(frontend, member.getAddress().getPort())) {
            String response = send(connect(frontend));

            assertThat(response).startsWith("HTTP/1.1 204 ");
            assertThat(received).hasValue(GIB + Relays.snapshotHeader().length);
            relay.process().destroy();
            assertThat(relay.process().waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(relay.process().exitValue()).isZero();
            assertThat(relay.output()).doesNotContain("OutOfMemory");
        } finally {
            member.stop(0);
        }
    }

    private ChildProcess relay(URI frontend, int target) throws IOException {
        return Jvm.rafthttp(
                        List.of("-Xmx128m", "-XX:MaxDirectMemorySize=128m"),
                        List.of(
                                "relay",
                                "--follow-members=false",
                                "--initial-cluster=a=" + frontend + ",b=" + Relays.freeUrl(),
                                "--member-ids=a=a,b=b",
                                "--cluster-id=cafe",
                                "--state-dir=" + directory.resolve("state"),
                                "--targets=a=http://127.0.0.1:" + target + ",b=" + Relays.freeUrl(),
                                "--listen-node=" + Relays.freeUrl()))
                .start(directory.resolve("log"));
    }

    /** Connects to the relay, retrying until it is listening. */
    private static RawConnection connect(URI frontend) throws IOException {
        return await().atMost(Duration.ofMinutes(5))
                .ignoreException(UncheckedIOException.class)
                .until(() -> RawConnection.to(frontend), connection -> true)
                .readTimeout(Duration.ofMinutes(1));
    }

    private static String send(RawConnection socket) throws IOException {
        try (socket) {
            socket.send("POST /raft/snapshot HTTP/1.1\r\nHost: a\r\nX-Etcd-Cluster-ID: cafe\r\n"
                    + "X-Server-Version: 3.5.0\r\nX-Server-From: b\r\nTransfer-Encoding: chunked\r\n\r\n");
            socket.sendChunk(Relays.snapshotHeader());
            byte[] snapshotData = new byte[CHUNK];
            for (long sent = 0; sent < GIB; sent += CHUNK) {
                socket.sendChunk(snapshotData);
            }
            return socket.sendChunk(new byte[0]).headers();
        }
    }
}
