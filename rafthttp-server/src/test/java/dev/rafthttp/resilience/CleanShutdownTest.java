package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.transport.fixture.TestMember;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CleanShutdownTest {
    @AutoClose
    private final TestMember staying = new TestMember(1, (lane, message) -> {});

    @AutoClose
    private final TestMember leaving = new TestMember(2, (lane, message) -> {});

    @ParameterizedTest
    @EnumSource
    void shouldNotWarnWhenPeerShutsDown(Dialect dialect) {
        staying.transport().addPeer(leaving.id(), List.of(leaving.url()), dialect);
        leaving.transport().addPeer(staying.id(), List.of(staying.url()), dialect);
        await().until(() -> Stream.of(Lane.MSGAPP, Lane.MESSAGE)
                .allMatch(lane -> staying.isAttached(leaving.id(), lane) && leaving.isAttached(staying.id(), lane)));
        // A delivered message proves that the stream is open at both ends.
        leaving.transport().send(TestMember.message(MessageType.MsgHeartbeat, 2, 1, 1));
        await().until(() -> staying.statusOf(leaving.id()).received() > 0);

        try (LogLines log = LogLines.named("dev.rafthttp")) {
            leaving.close();

            await().untilAsserted(() -> assertThat(log.texts()).contains("peer 2 has shut down"));
            assertThat(log.warnings()).isEmpty();
        }
    }
}
