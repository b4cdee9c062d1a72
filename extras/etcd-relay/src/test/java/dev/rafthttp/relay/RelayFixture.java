package dev.rafthttp.relay;

import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.traffic.DirectionCounts;
import java.net.URI;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Runs a relay in front of a scripted member a. Tests send requests as member b. */
class RelayFixture {
    final ScriptedOrigin origin = new ScriptedOrigin();
    final URI frontend = Relays.freeUrl();
    final RelayMember b = Relays.member(Relays.B, Relays.freeUrl(), Relays.freeUrl());
    final RelayOptions options = Relays.options(Relays.member(Relays.A, frontend, origin.url()), b);
    final Relay relay = new Relay(options);

    @BeforeEach
    void start() {
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        origin.close();
    }

    /** Returns the counters for traffic from b to a. */
    DirectionCounts counts() {
        return relay.traffic().of(Relays.B, Relays.A);
    }
}
