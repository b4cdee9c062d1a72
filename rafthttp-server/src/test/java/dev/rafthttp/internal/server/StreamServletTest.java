package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.ResponseHeaders;
import dev.rafthttp.raftpb.Message;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests opening, reading and ending push streams. */
class StreamServletTest {
    private ReceivingMember member;

    @BeforeEach
    void start() {
        member = new ReceivingMember();
    }

    @AfterEach
    void close() {
        member.close();
    }

    @ParameterizedTest
    @EnumSource
    void shouldAcceptStreamAfter100Continue(StreamType type) throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.stream(type).bytes());

            assertThat(peer.readHeaders().status()).isEqualTo(100);
            ResponseHeaders accepted = peer.readHeaders();
            assertThat(accepted.status()).isEqualTo(200);
            assertThat(accepted.fields())
                    .containsEntry("x-server-version", "3.6.0")
                    .containsEntry("x-etcd-cluster-id", "cafe")
                    .containsEntry("content-type", Protocol.OCTETS)
                    .containsEntry("transfer-encoding", "chunked")
                    .doesNotContainKeys("server", "date");
        }
    }

    @Test
    void shouldAcceptStreamWithoutExpectHeader() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.stream(StreamType.MESSAGE).without("Expect").bytes());

            assertThat(peer.readHeaders().status()).isEqualTo(200);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldDeliverMessagesInOrder(StreamType type) throws Exception {
        Frames frames = new Frames(type);
        Message[] sent = IntStream.range(0, 1_000).mapToObj(frames::message).toArray(Message[]::new);
        try (DialingPeer peer = DialingPeer.onStream(member, type)) {
            peer.sendChunk(frames.of(sent));
            peer.readAcksUpTo(sent.length);
        }
        assertThat(member.raft.processed()).containsExactly(sent);
    }

    @Test
    void shouldReadFramesSentWithHeaders() throws Exception {
        Frames frames = new Frames(StreamType.MESSAGE);
        byte[] frame = frames.of(frames.message(7));
        try (DialingPeer peer = new DialingPeer(member.url())) {
            String headers = new String(Request.stream(StreamType.MESSAGE).bytes(), StandardCharsets.US_ASCII);
            peer.send(headers + Integer.toHexString(frame.length) + "\r\n"
                    + new String(frame, StandardCharsets.ISO_8859_1) + "\r\n");
            await().until(() -> member.raft.processed().size() == 1);
        }
        assertThat(member.raft.processed()).containsExactly(frames.message(7));
    }

    @Test
    void shouldSendFinalAcknowledgementWhenBodyEnds() throws Exception {
        Frames frames = new Frames(StreamType.MESSAGE);
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.sendChunk(frames.of(frames.message(1), frames.message(2), frames.message(3)));
            peer.endBody();

            assertThat(peer.readToEndOfResponse()).isEqualTo(3);
        }
    }

    @Test
    void shouldKeepConnectionReusableAfterBodyEnds() throws Exception {
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.sendChunk(new Frames(StreamType.MESSAGE).linkHeartbeats(1));
            peer.endBody();
            peer.readToEndOfResponse();
            // Open a new stream. If the server still associated the old connection with a stream, this would close that
            // connection.
            DialingPeer.onStream(member, StreamType.MESSAGE).close();

            peer.send(new Request("GET", Protocol.PROBING_PATH).bytes());
            assertThat(peer.readResponse().status()).isEqualTo(200);
        }
    }

    @Test
    void shouldReadPeersAndLanesIndependently() throws Exception {
        MemberId other = new MemberId(3);
        member.addPeer(other);
        Frames frames = new Frames(StreamType.MESSAGE);
        Frames apps = new Frames(StreamType.MSGAPP);
        try (DialingPeer messages = DialingPeer.onStream(member, StreamType.MESSAGE);
                DialingPeer msgApps = DialingPeer.onStream(member, StreamType.MSGAPP);
                DialingPeer others = new DialingPeer(member.url())) {
            others.send(Request.stream(StreamType.MESSAGE)
                    .with(Protocol.SERVER_FROM, other.toString())
                    .bytes());
            others.readHeaders();
            others.readHeaders();
            messages.sendChunk(frames.of(frames.message(1)));
            messages.readAcksUpTo(1);
            others.sendChunk(frames.of(
                    frames.message(1).toBuilder().setFrom(other.value()).build()));
            others.readAcksUpTo(1);
            msgApps.sendChunk(apps.of(apps.message(1)));
            msgApps.readAcksUpTo(1);
        }
    }

    @Test
    void shouldAcceptVersionWithVPrefix() throws Exception {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.stream(StreamType.MESSAGE)
                    .without("Expect")
                    .with(Protocol.SERVER_VERSION, "v3.8.0")
                    .bytes());

            assertThat(peer.readHeaders().status()).isEqualTo(200);
        }
    }
}
