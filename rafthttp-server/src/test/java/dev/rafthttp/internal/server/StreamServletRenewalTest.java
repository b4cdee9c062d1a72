package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.ResponseHeaders;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests standby streams, and the responses to proxied streams. */
class StreamServletRenewalTest {
    private final ReceivingMember member = new ReceivingMember();
    private final Frames frames = new Frames(StreamType.MESSAGE);

    @AfterEach
    void close() {
        member.close();
    }

    private DialingPeer openCurrent() throws IOException {
        DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE);
        peer.sendChunk(frames.of(frames.message(1)));
        peer.readAcksUpTo(1);
        return peer;
    }

    private DialingPeer openStandby() throws IOException {
        DialingPeer peer = new DialingPeer(member.url());
        peer.send(Request.stream(StreamType.MESSAGE)
                .with(Protocol.EXTENSIONS, Protocol.STANDBY)
                .bytes());
        assertThat(peer.readHeaders().status()).isEqualTo(100);
        ResponseHeaders headers = peer.readHeaders();
        assertThat(headers.status()).isEqualTo(200);
        assertThat(headers.fields()).containsEntry("x-rafthttp-extensions", "standby");
        return peer;
    }

    @Test
    void shouldUseStandbyStreamAfterCurrentStreamEnds() throws IOException {
        try (DialingPeer current = openCurrent();
                DialingPeer standby = openStandby()) {
            current.sendChunk(frames.of(frames.message(2)));
            current.readAcksUpTo(2);
            current.endBody();
            assertThat(current.isAborted()).isFalse();

            standby.sendChunk(frames.of(frames.message(3)));
            standby.readAcksUpTo(1);
        }
    }

    @Test
    void shouldCloseOnlyStandbyStreamWhenItCarriesMessage() throws IOException {
        try (DialingPeer current = openCurrent();
                DialingPeer standby = openStandby()) {
            standby.sendChunk(frames.of(frames.message(3)));
            assertThat(standby.isAborted()).isTrue();

            current.sendChunk(frames.of(frames.message(2)));
            current.readAcksUpTo(2);
        }
    }

    @Test
    void shouldCloseStandbyStreamWhenReplacedOrCurrentStreamFails() throws IOException {
        try (DialingPeer current = openCurrent();
                DialingPeer first = openStandby();
                DialingPeer second = openStandby()) {
            assertThat(first.isAborted()).isTrue();

            current.sendChunk(new byte[1]);
            current.endBody();

            assertThat(second.isAborted()).isTrue();
        }
        await().until(() -> member.connections() == 0);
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
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.stream(StreamType.MESSAGE)
                    .without("Expect")
                    .with(header, "a")
                    .bytes());

            assertThat(peer.readHeaders().fields().get("x-rafthttp-proxied")).isEqualTo(proxied);
        }
    }

    @Test
    void shouldOmit100ContinueForHaproxy() throws IOException {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.stream(StreamType.MESSAGE)
                    .with("x-rafthttp-incarnation", "a")
                    .bytes());

            ResponseHeaders first = peer.readHeaders();
            assertThat(first.status()).isEqualTo(200);
            assertThat(first.fields()).containsEntry("transfer-encoding", "chunked");
        }
    }
}
