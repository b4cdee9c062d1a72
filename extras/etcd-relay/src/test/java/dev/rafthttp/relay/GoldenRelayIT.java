package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.GoldenStream;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.protocol.MessageRules;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that traffic captured from each etcd version is relayed unchanged, including field presence. */
class GoldenRelayIT {
    private static final MemberId WRITER = new MemberId(GoldenStream.WRITER);
    private static final MemberId READER = new MemberId(GoldenStream.READER);

    static final List<String> DIRECTORIES = GoldenStream.DIRECTORIES;

    private final ScriptedOrigin writer = new ScriptedOrigin();
    private final URI frontendOfWriter = Relays.freeUrl();
    private final URI frontendOfReader = Relays.freeUrl();
    private final URI reader = Relays.freeUrl();
    private final Relay relay = new Relay(Relays.options(
            Relays.member(WRITER, frontendOfWriter, writer.url()), Relays.member(READER, frontendOfReader, reader)));

    /** The stream that carries the capture, kept open until the test ends. */
    private volatile @Nullable RawConnection stream;

    @BeforeEach
    void start() {
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        writer.close();
        close(stream);
    }

    private static void close(@Nullable RawConnection connection) {
        if (connection != null) {
            connection.close();
        }
    }

    /**
     * Serves the captured stream on its lane and rejects all other requests. Keeps accepting connections, because the
     * relay may time out and redial under load.
     */
    private void write(GoldenStream golden, RecordingCallback raft) {
        while (true) {
            RawConnection next;
            try {
                next = writer.accept();
            } catch (UncheckedIOException closed) {
                return;
            }
            try {
                respond(next, golden, raft);
            } catch (IllegalStateException | UncheckedIOException aborted) {
                next.close();
            }
        }
    }

    private void respond(RawConnection next, GoldenStream golden, RecordingCallback raft) {
        StreamType type = StreamType.valueOf(golden.lane().name());
        if (raft.processed().isEmpty() && next.headers().startsWith("GET " + Protocol.pullPath(type, READER) + " ")) {
            close(stream);
            stream = next;
            next.send("HTTP/1.1 200 OK\nX-Etcd-Cluster-ID: cafe\nX-Server-Version: 3.6.0\n"
                            + "Transfer-Encoding: chunked\n\n")
                    .send(Integer.toHexString(golden.bytes().length) + "\n")
                    .send(golden.bytes())
                    .send("\n");
        } else {
            next.send("HTTP/1.1 404 Not Found\nConnection: close\nContent-Length: 0\n\n")
                    .close();
        }
    }

    static Stream<GoldenStream> streams() {
        // Link heartbeats are per connection and are not forwarded.
        return GoldenStream.all().filter(golden -> !golden.name().endsWith("heartbeats"));
    }

    @ParameterizedTest
    @MethodSource("streams")
    void shouldForwardCapturedStreamUnchanged(GoldenStream golden) {
        RecordingCallback raft = new RecordingCallback();
        Thread writing = new Thread(() -> write(golden, raft), "writer");
        writing.start();
        try (JettyRaftTransport member = JettyRaftTransport.builder(READER, Relays.CLUSTER)
                .advertisedUrls(List.of(frontendOfReader))
                .peerDialect(Dialect.ETCD)
                // Use a long timeout, because the capture is sent only once and would be lost if a dial timed out.
                .unreachableTimeout(Duration.ofSeconds(20))
                .listen(reader.getHost(), reader.getPort())
                .build(raft)) {
            member.addPeer(WRITER, List.of(frontendOfWriter));
            member.start();

            // Filter out the captured messages that Raft would never send to a peer.
            MessageRules rules = new MessageRules(READER, removed -> false, false);
            List<Message> expected = golden.messages().stream()
                    .filter(message -> rules.checkReceived(message, WRITER, golden.lane()) == null)
                    .toList();
            await().atMost(Duration.ofMinutes(1)).until(() -> raft.processed().size() >= expected.size());
            // Ignore the order, because proposals and messages posted before the stream opens may be reordered.
            assertThat(raft.processed()).containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    @ParameterizedTest
    @FieldSource("DIRECTORIES")
    void shouldForwardCapturedPostUnchanged(String directory) {
        assertForwardedUnchanged("/raft", GoldenStream.read(directory + "/raft.bin"));
    }

    @ParameterizedTest
    @FieldSource("DIRECTORIES")
    void shouldForwardCapturedSnapshotUnchanged(String directory) {
        assertForwardedUnchanged("/raft/snapshot", GoldenStream.read(directory + "/raft-snapshot.bin"));
    }

    /** Posts the body through the relay and asserts that the target receives it unchanged. */
    private void assertForwardedUnchanged(String path, byte[] body) {
        try (ScriptedOrigin target = new ScriptedOrigin();
                RawConnection client = RawConnection.to(frontendOfReader)) {
            relay.membership().put(Relays.member(READER, frontendOfReader, target.url()));
            client.send("POST " + path + " HTTP/1.1\nHost: any\nX-Server-From: " + WRITER
                    + "\nX-Server-Version: 3.6.0\nX-Etcd-Cluster-ID: cafe\nContent-Type:"
                    + " application/octet-stream\nContent-Length: "
                    + body.length
                    + "\n\n");
            client.send(body);
            try (RawConnection next = target.accept()) {
                String headers = next.headers();
                assertThat(headers).startsWith("POST " + path + " ");
                assertThat(headers.contains("chunked") ? next.chunks() : next.bytes(body.length))
                        .isEqualTo(body);
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
                assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
            }
        }
    }
}
