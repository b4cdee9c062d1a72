package dev.rafthttp.relay.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.relay.fixture.Relays;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ErrorResponsesTest {
    static Stream<Arguments> rejections() {
        return Stream.of(
                Arguments.of(new RemovedMemberException(Relays.B, "gone"), 410, "removed member"),
                Arguments.of(new PeerException(FailureReason.INCOMPATIBLE, "old"), 412, "incompatible version"),
                Arguments.of(new PeerException(FailureReason.WRONG_MEMBER, "other"), 412, "cluster ID mismatch"),
                Arguments.of(PeerException.unreachable("down"), 503, "peer unreachable"));
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void shouldRejectStreamWithEtcdErrorWhenNextHopDidNotRespond(Throwable cause, int status, String body) {
        Rejection response = ErrorResponses.forStream(cause);

        assertThat(response.status()).isEqualTo(status);
        assertThat(response.body()).isEqualTo(body + "\n");
    }
}
