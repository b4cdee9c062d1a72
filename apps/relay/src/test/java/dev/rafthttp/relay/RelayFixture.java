package dev.rafthttp.relay;

import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.relay.traffic.DirectionCounts;
import java.net.URI;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A running relay in front of member a, which a test simulates. Member b is known, and is simulated by the test too. */
class RelayFixture {
    final ScriptedOrigin origin = new ScriptedOrigin();
    final URI frontend = Relays.freeUrl();
    final RelayOptions options = Relays.options(
            Relays.forwarding("POST:/other"),
            TransportSettings.DEFAULT,
            Experiment.NONE,
            Relays.member(Relays.A, frontend, origin.url()));
    final Relay relay = new Relay(options);

    @BeforeEach
    void start() {
        relay.start();
        relay.traffic().know(Relays.B);
    }

    @AfterEach
    void close() {
        relay.close();
        origin.close();
    }

    /** What b has sent to a. */
    DirectionCounts counts() {
        return relay.traffic().of(Relays.B, Relays.A);
    }
}
