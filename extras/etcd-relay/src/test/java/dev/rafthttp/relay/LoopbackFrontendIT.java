package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import org.junit.jupiter.api.Test;

class LoopbackFrontendIT {
    @Test
    void shouldWarnWhenFrontendIsOnLoopbackAndAnotherMemberIsRemote() {
        try (LogLines log = LogLines.named("dev.rafthttp.internal.client.LoopbackCheck");
                Relay relay = new Relay(Relays.options(
                        Relays.member(Relays.A, Relays.freeUrl(), Relays.freeUrl()),
                        Relays.member(Relays.B, Relays.freeUrl(), URI.create("http://192.0.2.2:2380"))))) {
            relay.start();

            await().untilAsserted(() -> assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("member a listens only on loopback", "192.0.2.2"));
        }
    }
}
