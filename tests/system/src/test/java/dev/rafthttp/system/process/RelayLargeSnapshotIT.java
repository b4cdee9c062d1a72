package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends a 1 GiB snapshot through a relay process with a 128 MiB heap. */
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
    private static Socket connect(URI frontend) throws IOException {
        Socket socket = await().atMost(Duration.ofMinutes(5))
                .ignoreException(ConnectException.class)
                .until(
                        () -> new Socket(InetAddress.getByName(frontend.getHost()), frontend.getPort()),
                        Socket::isConnected);
        socket.setSoTimeout(60_000);
        return socket;
    }

    private static String send(Socket socket) throws IOException {
        try (socket) {
            OutputStream out = socket.getOutputStream();
            out.write(ascii("POST /raft/snapshot HTTP/1.1\r\nHost: a\r\nX-Etcd-Cluster-ID: cafe\r\n"
                    + "X-Server-Version: 3.5.0\r\nX-Server-From: b\r\nTransfer-Encoding: chunked\r\n\r\n"));
            byte[] header = Relays.snapshotHeader();
            out.write(ascii(Integer.toHexString(header.length) + "\r\n"));
            out.write(header);
            out.write(ascii("\r\n"));
            byte[] snapshotData = new byte[CHUNK];
            for (long sent = 0; sent < GIB; sent += CHUNK) {
                out.write(ascii(Integer.toHexString(CHUNK) + "\r\n"));
                out.write(snapshotData);
                out.write(ascii("\r\n"));
            }
            out.write(ascii("0\r\n\r\n"));
            return new String(socket.getInputStream().readNBytes("HTTP/1.1 204 ".length()), StandardCharsets.US_ASCII);
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
