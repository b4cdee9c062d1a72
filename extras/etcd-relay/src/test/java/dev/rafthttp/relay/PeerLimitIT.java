package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.ListingMember.voter;
import static dev.rafthttp.relay.fixture.Relays.A;
import static dev.rafthttp.relay.fixture.Relays.B;
import static dev.rafthttp.relay.fixture.Relays.C;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.fixture.ListingMember;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a relay whose heap is too small for its members. A standalone relay needs n(n - 1) peers for n members. */
class PeerLimitIT {

    private final MemoryBudget budget = MemoryBudget.ofProcess();
    private final ListingMember targetOfA = new ListingMember(Relays.freeUrl()).is(A);
    private final RelayMember a = Relays.member(A, Relays.freeUrl(), targetOfA.url());
    private final RelayMember b = Relays.member(B, Relays.freeUrl(), Relays.freeUrl());
    private final RelayMember c = Relays.member(C, Relays.freeUrl(), Relays.freeUrl());
    private int reservedPeers;

    @TempDir
    private Path state;

    @AfterEach
    void close() {
        releasePeers(reservedPeers);
        targetOfA.close();
    }

    @Test
    void shouldFailToStartWhenHeapIsTooSmallForMembers() {
        limitPeers(5);

        try (Relay relay = new Relay(Relays.options(a, b, c))) {
            assertThatExceptionOfType(CannotRunException.class)
                    .isThrownBy(relay::start)
                    .withMessageStartingWith("cannot relay traffic for 3 members: too many peers for a heap of ")
                    .withMessageEndingWith("increase -Xmx");
        }
    }

    @Test
    void shouldReportMemberAsUnroutedWhileAtPeerLimit() {
        limitPeers(5);
        targetOfA.lists(listed(a), listed(b), listed(c));
        DiscoveryOptions discovery =
                DiscoveringRelay.discovery(Map.of(c.name(), List.of(c.nextHop())), OptionalInt.empty(), Map.of());
        Identity identity = DiscoveringRelay.derived(Relays.alone(), a, b);

        try (DiscoveringRelay relay = new DiscoveringRelay(Relays.alone(), discovery, identity, state)) {
            relay.awaitUnrouted(C, "too many peers for a heap of ");

            assertThat(relay.status("proxies"))
                    .hasSize(2)
                    .allSatisfy(
                            proxy -> assertThat(proxy.getAsJsonArray("peers")).hasSize(1));
            assertThat(relay.request("PUT /v1/members/c", "{\"target\":\"" + c.nextHop() + "\"}"))
                    .contains(" 409 ", "cannot add member c: too many peers");
            await().untilAsserted(() ->
                    assertThat(postHeartbeat(a.frontends().get(0))).startsWith("HTTP/1.1 204 "));

            releasePeers(1);

            assertThat(relay.awaitMember(C)).isEqualTo(c);
        }
    }

    private static ListedMember listed(RelayMember member) {
        return voter(member.id(), member.frontends().get(0));
    }

    private static String postHeartbeat(URI frontend) {
        byte[] message = Relays.heartbeatOfB();
        try (RawConnection client = RawConnection.to(frontend)) {
            return client.send(Relays.headersOfB("POST /raft", message.length))
                    .send(message)
                    .headers();
        }
    }

    /** Fills the process-wide budget until it has room for only the given number of peers. */
    private void limitPeers(int available) {
        while (catchThrowable(() -> budget.checkPeerLimit(available + 1)) == null) {
            budget.peerAdded();
            reservedPeers++;
        }
    }

    private void releasePeers(int count) {
        for (int i = 0; i < count; i++) {
            budget.peerRemoved();
        }
        reservedPeers -= count;
    }
}
