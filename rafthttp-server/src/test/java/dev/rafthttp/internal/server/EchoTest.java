package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.ScriptedPeer.Request;
import dev.rafthttp.internal.server.ScriptedPeer.ResponseHeaders;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code POST /raft/stream/echo}. */
class EchoTest {
    private final ReceivingMember member = new ReceivingMember();

    @AfterEach
    void close() {
        member.close();
    }

    private ScriptedPeer open() throws IOException {
        ScriptedPeer peer = new ScriptedPeer(member.url());
        peer.send(Request.stream(Protocol.ECHO_PATH).bytes());
        assertThat(peer.readHeaders().status()).isEqualTo(100);
        ResponseHeaders headers = peer.readHeaders();
        assertThat(headers.status()).isEqualTo(200);
        assertThat(headers.fields()).containsEntry("x-accel-buffering", "no");
        return peer;
    }

    @Test
    void shouldEchoBytesWithoutClosingOpenStreams() throws IOException {
        try (ScriptedPeer stream = ScriptedPeer.onStream(member, StreamType.MSGAPP);
                ScriptedPeer echo = open()) {
            for (byte sent = 0; sent < Protocol.MAX_ECHO_BYTES; sent++) {
                echo.sendChunk(new byte[] {sent});
                assertThat(echo.readBytes(1)).containsExactly(sent);
            }
            echo.endBody();
            assertThat(echo.isAborted()).isFalse();

            Frames frames = new Frames(StreamType.MSGAPP);
            stream.sendChunk(frames.of(frames.message(1)));
            stream.readAcksUpTo(1);
        }
    }

    @Test
    void shouldAbortConnectionWhenBodyExceedsLimit() throws IOException {
        try (ScriptedPeer echo = open()) {
            echo.sendChunk(new byte[Protocol.MAX_ECHO_BYTES + 1]);

            assertThat(echo.isAborted()).isTrue();
        }
    }

    @Test
    void shouldNotLeakConnectionsWhenClientsDisconnect() throws IOException {
        for (int i = 0; i < 10; i++) {
            try (ScriptedPeer early = new ScriptedPeer(member.url());
                    ScriptedPeer late = open()) {
                late.sendChunk(new byte[1]);
                early.send(Request.stream(Protocol.ECHO_PATH).bytes());
            }
        }

        await().until(() -> member.connections() == 0);
    }

    @ParameterizedTest
    @CsvSource({"X-Etcd-Cluster-ID, 412", "X-Raft-To, 412", "X-Server-From, 404"})
    void shouldRejectUnknownSender(String header, int status) throws IOException {
        Request request = Request.stream(Protocol.ECHO_PATH).with(header, "dead");

        assertThat(ScriptedPeer.exchange(member, request, new byte[0]).status()).isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource({
        "X-Forwarded-For, true",
        "Forwarded, true",
        "Via, true",
        "x-rafthttp-incarnation, true",
        "X-Rafthttp-Incarnation,"
    })
    void shouldReportProxiedStream(String header, @Nullable String proxied) throws IOException {
        try (ScriptedPeer peer = new ScriptedPeer(member.url())) {
            peer.send(Request.stream(StreamType.MESSAGE)
                    .without("Expect")
                    .with(header, "a")
                    .bytes());

            assertThat(peer.readHeaders().fields().get("x-rafthttp-proxied")).isEqualTo(proxied);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {Protocol.ECHO_PATH, Protocol.PUSH_MESSAGE_PATH})
    void shouldOmit100ContinueForHaproxy(String path) throws IOException {
        try (ScriptedPeer peer = new ScriptedPeer(member.url())) {
            peer.send(Request.stream(path).with("x-rafthttp-incarnation", "a").bytes());

            ResponseHeaders first = peer.readHeaders();
            assertThat(first.status()).isEqualTo(200);
            assertThat(first.fields()).containsEntry("transfer-encoding", "chunked");
        }
    }
}
