package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.relay.fixture.RawConnection;
import dev.rafthttp.relay.fixture.Relays;
import org.junit.jupiter.api.Test;

/** Tests that the relay forwards nothing to a member that was sent to the member's previous process. */
class RestartedMemberIT extends RelayFixture {
    @Test
    void shouldRejectPostThatBeganBeforeMemberWentDown() {
        byte[] body = Relays.heartbeatOfB();
        try (RawConnection post = RawConnection.to(frontend)) {
            try (RawConnection reader = RawConnection.to(frontend).send(Relays.streamRequest());
                    RawConnection writer = origin.accept()) {
                writer.headers();
                writer.send("HTTP/1.1 200 OK\n" + Relays.CLUSTER_HEADERS + "Transfer-Encoding: chunked\n\n");
                assertThat(reader.headers()).startsWith("HTTP/1.1 200 ");
                post.send(Relays.headersOfB("POST /raft", body.length).replace("\n\n", "\nExpect: 100-continue\n\n"));
                assertThat(post.headers()).startsWith("HTTP/1.1 100 ");
                origin.close();
                writer.reset();
                reader.rest();
            }
            try (RawConnection reader = RawConnection.to(frontend).send(Relays.streamRequest())) {
                assertThat(reader.headers()).startsWith("HTTP/1.1 503 ");
            }

            post.send(body);

            assertThat(post.headers()).startsWith("HTTP/1.1 503 ");
            assertThat(post.beginsWith(RejectionReason.NODE_DETACHED.text())).isTrue();
        }
    }
}
