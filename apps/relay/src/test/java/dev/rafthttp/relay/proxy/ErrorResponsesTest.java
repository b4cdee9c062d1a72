package dev.rafthttp.relay.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.error.ClusterMismatchException;
import dev.rafthttp.internal.error.IncompatibleVersionException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.protocol.CustomResponse;
import dev.rafthttp.relay.fixture.Relays;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ErrorResponsesTest {
    static Stream<Arguments> rejections() {
        return Stream.of(
                Arguments.of(new RemovedMemberException(Relays.B, "gone"), 410, "removed member"),
                Arguments.of(new IncompatibleVersionException("old"), 412, "incompatible version"),
                Arguments.of(new ClusterMismatchException("other"), 412, "cluster ID mismatch"),
                Arguments.of(new PeerUnreachableException("down"), 503, "peer unreachable"));
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void shouldRejectStreamWithEtcdErrorWhenNextHopDidNotRespond(Throwable cause, int status, String body) {
        CustomResponse response = ErrorResponses.forStream(cause);

        assertThat(response.status()).isEqualTo(status);
        assertThat(response.body()).isEqualTo(body + "\n");
    }
}
