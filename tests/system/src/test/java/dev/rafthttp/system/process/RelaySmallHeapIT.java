package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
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
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Overloads a relay with a small heap, and verifies that every request terminates and that the relay recovers. */
@Tag("stress")
class RelaySmallHeapIT {
    private static final Pattern LIMIT = Pattern.compile("raft message too large \\(the limit is (\\d+) bytes\\)");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int HEAP_MIB = 64;

    private final URI frontend = Relays.freeUrl();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<RawConnection> sockets = new ArrayList<>();
    private HttpServer member;
    private ChildProcess relay;
    private int limit;

    @TempDir
    private Path directory;

    @BeforeEach
    void start() throws IOException {
        member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        member.setExecutor(threads);
        member.createContext("/", exchange -> {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            exchange.getResponseHeaders().set("X-Etcd-Cluster-ID", "cafe");
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        member.start();
        URI node = Relays.freeUrl();
        relay = Jvm.rafthttp(
                        List.of("-Xmx" + HEAP_MIB + "m"),
                        List.of(
                                "relay",
                                "--follow-members=false",
                                "--initial-cluster=a=" + frontend + ",b=" + Relays.freeUrl(),
                                "--member-ids=a=a,b=b",
                                "--cluster-id=cafe",
                                "--targets=a=http://127.0.0.1:"
                                        + member.getAddress().getPort() + ",b=" + Relays.freeUrl(),
                                "--listen-node=" + node,
                                "--state-dir=" + directory.resolve("state")))
                .start(directory.resolve("log"));
        relay.awaitHealthy(node);
        limit = limit();
        assertThat(limit).isLessThan(HEAP_MIB << 20 >> 3);
    }

    @AfterEach
    void close() throws IOException {
        sockets.forEach(RawConnection::close);
        relay.close();
        member.stop(0);
        threads.shutdownNow();
    }

    /** Returns the POST size limit, parsed from the response to an oversized request. */
    private int limit() throws IOException {
        RawConnection socket = send("/raft", Integer.MAX_VALUE, new byte[0], 0);
        Matcher response = LIMIT.matcher(socket.readToEof());
        return response.find() ? Integer.parseInt(response.group(1)) : 0;
    }

    /**
     * Sends a POST with the given initial bytes, zero-padded to the given size. Stops writing if the server rejects the
     * request.
     */
    private RawConnection send(String path, long contentLength, byte[] first, int bytes) throws IOException {
        RawConnection socket = RawConnection.to(frontend);
        sockets.add(socket);
        socket.readTimeout(TIMEOUT);

        socket.send("POST " + path
                + " HTTP/1.1\r\nHost: a\r\nX-Etcd-Cluster-ID: cafe\r\n"
                + "X-Server-Version: 3.5.0\r\nX-Server-From: b\r\nContent-Length: "
                + contentLength + "\r\n\r\n");
        try {
            socket.send(first);
            for (int sent = first.length; sent < bytes; sent += CHUNK_BYTES) {
                socket.send(new byte[Math.min(CHUNK_BYTES, bytes - sent)]);
            }
        } catch (UncheckedIOException ignored) {
            // Ignore the write failure, because the server may have sent a response before closing the connection.
        }
        return socket;
    }

    private static Message.Builder message(MessageType type) {
        return Message.newBuilder().setType(type).setFrom(0xb).setTo(0xa).setTerm(7);
    }

    /** Returns the first 64 bytes of an encoded message whose context field has the given size. */
    private static byte[] prefixOf(Message.Builder message, int context) {
        byte[] encoded = message.setContext(ByteString.copyFrom(new byte[context]))
                .build()
                .toByteArray();
        return Arrays.copyOf(encoded, 64);
    }

    private static byte[] withLength(int length, byte[] message) {
        return ByteBuffer.allocate(Long.BYTES + message.length)
                .putLong(length)
                .put(message)
                .array();
    }

    /** Asserts that the relay forwards a message just below the size limit. */
    private void assertForwardsLargeMessage() throws IOException {
        byte[] large = message(MessageType.MsgHeartbeat)
                .setContext(ByteString.copyFrom(new byte[limit - 100]))
                .build()
                .toByteArray();
        RawConnection post = send("/raft", large.length, large, large.length);
        assertThat(post.statusOrClosed()).isEqualTo(204);
        post.close();
    }

    @Test
    void shouldTerminateAllRequestsAndRecoverWhenOverloaded() throws Exception {
        Map<String, List<RawConnection>> all = new TreeMap<>();
        for (int i = 0; i < 30; i++) {
            all.computeIfAbsent("post", any -> new ArrayList<>())
                    .add(send("/raft", limit, prefixOf(message(MessageType.MsgHeartbeat), limit), limit - 1));
        }
        for (int i = 0; i < 30; i++) {
            byte[] header = withLength(limit, prefixOf(message(MessageType.MsgSnap), limit));
            all.computeIfAbsent("snapshot", any -> new ArrayList<>())
                    .add(send("/raft/snapshot", limit + Long.BYTES, header, limit + Long.BYTES - 1));
        }
        Map<String, Map<Integer, Long>> outcomes = new TreeMap<>();
        for (Map.Entry<String, List<RawConnection>> each : all.entrySet()) {
            List<Integer> statuses = new ArrayList<>();
            for (RawConnection socket : each.getValue()) {
                // Send the last byte in case the relay is still reading. The completed body is not a valid message.
                try {
                    socket.send(new byte[1]);
                    socket.endOutput();
                } catch (UncheckedIOException ignored) {
                    // Expected if the request was already rejected.
                }
                statuses.add(socket.statusOrClosed());
            }
            outcomes.put(
                    each.getKey(),
                    statuses.stream().collect(Collectors.groupingBy(status -> status, Collectors.counting())));
        }
        assertThat(outcomes.get("post")).as("%s", outcomes).containsKey(503);
        assertThat(outcomes.get("snapshot")).as("%s", outcomes).containsKey(503).doesNotContainKey(204);
        assertThat(relay.output()).contains("memory limit exceeded");

        // Send messages one at a time until they total twice the heap size, to verify that their memory is released.
        await().atMost(TIMEOUT).untilAsserted(this::assertForwardsLargeMessage);
        for (int i = 0; i < 2 * HEAP_MIB * (1 << 20) / limit; i++) {
            assertForwardsLargeMessage();
        }
        assertThat(relay.process().isAlive()).as(relay.output()).isTrue();
    }
}
