package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that messages from b are validated before they reach the tap, the fault rules or member a. */
class MessageChecksIT {
    private static final String TERM_AS_BYTES = "2200";
    private static final String UNKNOWN_TYPE_TOO = "0863";
    private static final String VALID = "valid";
    private static final String INVALID = "wrong";

    private final ScriptedOrigin a = new ScriptedOrigin();
    private final ScriptedOrigin b = new ScriptedOrigin();
    private final URI frontendOfA = Relays.freeUrl();
    private final URI frontendOfB = Relays.freeUrl();
    private final List<String> tapped = new CopyOnWriteArrayList<>();
    private final Relay relay = Relays.intercepted(
            Relays.options(
                    Relays.SETTINGS,
                    Relays.member(Relays.A, frontendOfA, a.url()),
                    Relays.member(Relays.B, frontendOfB, b.url())),
            this::delay);

    private final ExecutorService delayed = Executors.newSingleThreadExecutor();

    private RawConnection reader;
    private RawConnection writer;

    /** Passes each message on later, from another thread. */
    private CompletionStage<Void> delay(Interceptor.Chain chain) {
        tapped.add(chain.message().message().getContext().toStringUtf8());
        var deferred = chain.defer();
        delayed.execute(() -> {
            var unused = deferred.get();
        });
        return RaftCallback.ACCEPTED;
    }

    @BeforeEach
    void openStream() {
        relay.start();

        reader = RawConnection.to(frontendOfB)
                .send("GET /raft/stream/message/a HTTP/1.1\nHost: b\nX-Server-From: a\nX-Raft-To: b\n"
                        + Relays.CLUSTER_HEADERS + "\n");
        writer = b.accept();
        writer.headers();
        writer.send("HTTP/1.1 200 OK\n" + Relays.CLUSTER_HEADERS + "Transfer-Encoding: chunked\n\n");
        assertThat(reader.headers()).startsWith("HTTP/1.1 200 ");
        // The first link heartbeat shows that the stream is attached.
        reader.bytes(1);
    }

    @AfterEach
    void close() {
        relay.close();
        delayed.shutdown();
        reader.close();
        writer.close();
        a.close();
        b.close();
    }

    private static byte[] message(MessageType type, String context, String suffixHex) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(Relays.B.value())
                .setTo(Relays.A.value())
                .setContext(ByteString.copyFromUtf8(context))
                .build()
                .toByteString()
                .concat(ByteString.fromHex(suffixHex))
                .toByteArray();
    }

    private static byte[] framed(byte[] message) {
        return ByteBuffer.allocate(Long.BYTES + message.length)
                .putLong(message.length)
                .put(message)
                .array();
    }

    private void assertResponse(int status, String path, String context, UnaryOperator<String> edit, String suffixHex) {
        byte[] body = path.equals("/raft")
                ? message(MessageType.MsgHeartbeat, context, suffixHex)
                : framed(message(MessageType.MsgSnap, context, suffixHex));
        String headers = edit.apply(Relays.headersOfB("POST " + path, body.length));
        try (RawConnection client = RawConnection.to(frontendOfA)) {
            assertThat(client.send(headers).send(body).headers())
                    .as(headers + suffixHex)
                    .startsWith("HTTP/1.1 " + status + " ");
        }
    }

    private void assertOnlyValidMessageForwarded() {
        StringBuilder stream = new StringBuilder();
        while (stream.indexOf(VALID) < 0) {
            stream.append(reader.text(1));
        }
        assertThat(stream).doesNotContain(INVALID);
        assertThat(tapped).containsExactly(VALID);
    }

    private void assertOnlyNextPostForwarded() {
        assertResponse(204, "/raft", VALID, headers -> headers, "");
        assertOnlyValidMessageForwarded();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/raft", "/raft/snapshot"})
    void shouldRejectPostWithWrongClusterOrVersion(String path) {
        assertResponse(412, path, INVALID, headers -> headers.replace("cafe", "beef"), "");
        assertResponse(412, path, INVALID, headers -> headers.replace("X-Etcd-Cluster-ID: cafe\n", ""), "");
        assertResponse(412, path, INVALID, headers -> headers.replace("3.6.0", "2.3.0"), "");
        assertResponse(
                412, path, INVALID, headers -> headers.replace("\n\n", "\nX-Min-Cluster-Version: 9.0.0\n\n"), "");

        assertOnlyNextPostForwarded();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/raft", "/raft/snapshot"})
    void shouldRejectPostWithAmbiguousEncoding(String path) {
        for (String suffixHex : List.of(TERM_AS_BYTES, UNKNOWN_TYPE_TOO)) {
            assertResponse(400, path, INVALID, headers -> headers, suffixHex);
        }

        assertOnlyNextPostForwarded();
    }

    @Test
    void shouldDropStreamedMessageWithAmbiguousEncoding() {
        for (byte[] message : List.of(
                message(MessageType.MsgHeartbeat, INVALID, TERM_AS_BYTES),
                message(MessageType.MsgHeartbeat, INVALID, UNKNOWN_TYPE_TOO),
                message(MessageType.MsgHeartbeat, VALID, ""))) {
            writer.send(Integer.toHexString(Long.BYTES + message.length) + "\n")
                    .send(framed(message))
                    .send("\n");
        }

        assertOnlyValidMessageForwarded();
        assertThat(relay.traffic()
                        .of(Relays.B, Relays.A)
                        .types()
                        .get(MessageType.MsgHeartbeat)
                        .dropped())
                .isEqualTo(Map.of("malformed", 2L));
    }
}
