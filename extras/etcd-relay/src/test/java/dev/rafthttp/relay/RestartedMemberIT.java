package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.relay.traffic.DirectionCounts.TypeCounts;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Tests that the relay forwards nothing to a member that was sent to the member's previous process. */
class RestartedMemberIT extends RelayFixture {
    private static final String STREAM_RESPONSE =
            "HTTP/1.1 200 OK\n" + Relays.CLUSTER_HEADERS + "Transfer-Encoding: chunked\n\n";

    @Test
    void shouldRejectPostThatBeganBeforeMemberWentDown() {
        byte[] body = Relays.heartbeatOfB();
        try (RawConnection post = RawConnection.to(frontend)) {
            stopMemberAfter(frontend, origin, () -> {
                post.send(Relays.headersOfB("POST /raft", body.length).replace("\n\n", "\nExpect: 100-continue\n\n"));
                assertThat(post.headers()).startsWith("HTTP/1.1 100 ");
            });

            post.send(body);

            assertThat(post.headers()).startsWith("HTTP/1.1 503 ");
            assertThat(post.beginsWith(RejectionReason.NODE_DETACHED.text())).isTrue();
        }
    }

    @Test
    void shouldCountProposalsOnceWhenMemberGoesDownWhileTheyWait() {
        // More than the socket buffers and the send queue hold, so that the last ones wait in the proposal backlog.
        int proposals = 24;
        URI frontendOfA = Relays.freeUrl();
        URI frontendOfB = Relays.freeUrl();
        try (ScriptedOrigin memberA = new ScriptedOrigin();
                ScriptedOrigin memberB = new ScriptedOrigin();
                Relay both = new Relay(Relays.options(
                        Relays.member(Relays.A, frontendOfA, memberA.url()),
                        Relays.member(Relays.B, frontendOfB, memberB.url())))) {
            both.start();
            Supplier<Map<MessageType, TypeCounts>> counts =
                    () -> both.traffic().of(Relays.B, Relays.A).types();
            try (RawConnection stalledReader = RawConnection.to(frontendOfB)
                            .send("GET /raft/stream/message/a HTTP/1.1\nHost: b\nX-Server-From: a\nX-Raft-To: b\n"
                                    + Relays.CLUSTER_HEADERS + "\n");
                    RawConnection writer = memberB.accept()) {
                writer.headers();
                writer.send(STREAM_RESPONSE);
                assertThat(stalledReader.headers()).startsWith("HTTP/1.1 200 ");
                for (int i = 0; i < proposals; i++) {
                    write(writer, ofB(MessageType.MsgProp, 1 << 20));
                }
                // The heartbeat overtakes waiting proposals, so its arrival shows that all of them have been read.
                write(writer, ofB(MessageType.MsgHeartbeat, 0));
                await().until(() -> counts.get().containsKey(MessageType.MsgHeartbeat));

                stopMemberAfter(frontendOfA, memberA, () -> {});
                stalledReader.reset();

                await().untilAsserted(() -> {
                    TypeCounts counted = counts.get().get(MessageType.MsgProp);
                    long dropped = counted.dropped().values().stream().reduce(0L, Long::sum);
                    assertThat(counted.out() + dropped).isEqualTo(proposals);
                    assertThat(counted.in()).isEqualTo(proposals);
                });
            }
        }
    }

    /** Runs an action while b reads a stream from a. Then stops a, and returns when the relay has noticed. */
    private static void stopMemberAfter(URI frontend, ScriptedOrigin member, Runnable action) {
        try (RawConnection reader = RawConnection.to(frontend).send(Relays.streamRequest());
                RawConnection writer = member.accept()) {
            writer.headers();
            writer.send(STREAM_RESPONSE);
            assertThat(reader.headers()).startsWith("HTTP/1.1 200 ");
            action.run();
            member.close();
            writer.reset();
            reader.rest();
        }
        try (RawConnection reader = RawConnection.to(frontend).send(Relays.streamRequest())) {
            assertThat(reader.headers()).startsWith("HTTP/1.1 503 ");
        }
    }

    private static Message ofB(MessageType type, int entryBytes) {
        Message.Builder message =
                Message.newBuilder().setType(type).setFrom(Relays.B.value()).setTo(Relays.A.value());
        if (entryBytes > 0) {
            message.addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[entryBytes])));
        }
        return message.build();
    }

    /** Writes a frame of the message stream as one HTTP chunk. */
    private static void write(RawConnection stream, Message message) {
        byte[] frame = ByteBuffer.allocate(Long.BYTES + message.getSerializedSize())
                .putLong(message.getSerializedSize())
                .put(message.toByteArray())
                .array();
        stream.send(Integer.toHexString(frame.length) + "\n").send(frame).send("\n");
    }
}
