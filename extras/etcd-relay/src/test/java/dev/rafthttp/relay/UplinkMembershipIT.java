package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.ListingMember.added;
import static dev.rafthttp.relay.fixture.ListingMember.voter;
import static dev.rafthttp.relay.fixture.Relays.A;
import static dev.rafthttp.relay.fixture.Relays.B;
import static dev.rafthttp.relay.fixture.Relays.C;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.MemberId;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.fixture.ListingMember;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests member discovery and uplink selection with one relay per member. */
class UplinkMembershipIT {
    private final ListingMember a = new ListingMember(Relays.freeUrl());
    private final List<AutoCloseable> running = new ArrayList<>(List.of(a));
    private final ListedMember listedA = voter(A, Relays.freeUrl());
    private final ListedMember listedB = voter(B, Relays.freeUrl());
    private final ListedMember listedC = added(C, Relays.freeUrl());
    private final URI uplinkOfA = Relays.freeUrl();
    private final URI uplinkOfC = Relays.freeUrl();

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    /**
     * Starts a relay configured with only {@code --local}, {@code --targets}, {@code --listen-uplink} and {@code
     * --uplinks}.
     */
    private DiscoveringRelay start(String name, URI target, URI uplink, Map<String, URI> uplinks)
            throws InterruptedException {
        return start(
                name, uplink, DiscoveringRelay.discovery(Map.of(name, List.of(target)), OptionalInt.empty(), uplinks));
    }

    private DiscoveringRelay start(String name, URI uplink, DiscoveryOptions discovery) throws InterruptedException {
        Path state = directory.resolve(name);
        Identity identity = new IdentityLookup(
                        discovery, Optional.of(name), Optional.empty(), Optional.empty(), Optional.empty(), state)
                .await(new CountDownLatch(1))
                .orElseThrow();
        Topology topology = new Topology(identity.cluster(), identity.local(), Optional.of(uplink), Optional.empty());
        DiscoveringRelay relay = new DiscoveringRelay(topology, discovery, identity, state);
        running.add(relay);
        return relay;
    }

    @Test
    void shouldDiscoverClusterViaUplinkWhenLocalMemberIsDown() throws InterruptedException {
        a.lists(listedA, listedB, listedC);
        URI uplinkOfB = Relays.freeUrl();
        DiscoveringRelay ofA = start("member-a", a.url(), uplinkOfA, Map.of("member-b", uplinkOfB));
        assertThat(ofA.awaitMember(B).nextHop()).isEqualTo(uplinkOfB);
        ofA.awaitUnrouted(C, "no uplink URL found in --uplinks; set one with PUT /v1/members/c");

        DiscoveringRelay ofC = start("new", Relays.freeUrl(), uplinkOfC, Map.of("member-a", uplinkOfA, "b", uplinkOfB));
        assertThat(ofC.awaitMember(C).name()).isEqualTo("new");
        assertThat(ofC.awaitMember(A).nextHop()).isEqualTo(uplinkOfA);
        assertThat(ofC.awaitMember(B).nextHop()).isEqualTo(uplinkOfB);
    }

    private void requestStreamAsC() {
        try (RawConnection c = RawConnection.to(uplinkOfA)) {
            c.send("GET /raft/stream/message/c HTTP/1.1\nHost: a\nX-Server-From: c\n" + Relays.CLUSTER_HEADERS + "\n")
                    .headers();
        }
    }

    @Test
    void shouldDiscoverUnknownSenderFromOtherRelays() throws InterruptedException {
        URI uplinkOfB = Relays.freeUrl();
        a.lists(listedA, listedB);
        DiscoveringRelay ofA = start("member-a", a.url(), uplinkOfA, Map.of("member-b", uplinkOfB));
        ofA.awaitMember(B);
        await().until(() -> {
            requestStreamAsC();
            return ofA.status("unrouted").toString().contains("unknown to all reachable relays");
        });

        ListingMember b = new ListingMember(Relays.freeUrl());
        running.add(b);

        b.lists(listedA, listedB, listedC);
        start("member-b", b.url(), uplinkOfB, Map.of("member-a", uplinkOfA, "c", uplinkOfC));

        await().until(() -> {
            requestStreamAsC();
            return ofA.member(C).isPresent();
        });
        assertThat(ofA.awaitMember(C).nextHop()).isEqualTo(uplinkOfC);
    }

    @Test
    void shouldApplyUplinkSettingsInOrderOfPrecedence() throws InterruptedException {
        a.lists(listedA, listedB);
        DiscoveringRelay before = start("member-a", a.url(), uplinkOfA, Map.of("member-b", Relays.freeUrl()));
        before.awaitMember(B);
        running.remove(before);
        before.close();

        URI configured = Relays.freeUrl();
        DiscoveringRelay relay = start("member-a", a.url(), uplinkOfA, Map.of("member-b", configured));
        await().until(() -> relay.awaitMember(B).nextHop().equals(configured));

        URI moved = Relays.freeUrl();
        assertThat(relay.request("PUT /v1/members/b", "{\"uplink\":\"" + moved + "\"}"))
                .contains(" 200 ");
        a.awaitRounds();
        assertThat(relay.awaitMember(B).nextHop()).isEqualTo(moved);
    }

    @Test
    void shouldAcceptUplinkOfMemberThatWasAddedAfterLastPoll() throws InterruptedException {
        a.lists(listedA, listedB);
        DiscoveringRelay relay = start(
                "member-a",
                uplinkOfA,
                new DiscoveryOptions(
                        Map.of(),
                        Map.of("member-a", List.of(a.url())),
                        OptionalInt.empty(),
                        Map.of(),
                        DiscoveryOptions.INTERVAL));
        String body = "{\"name\":\"new\",\"uplink\":\"" + uplinkOfC + "\"}";
        assertThat(relay.request("PUT /v1/members/c", body)).contains(" 400 ", "frontend");

        a.lists(listedA, listedB, listedC);

        assertThat(relay.request("PUT /v1/members/c", body)).contains(" 200 ");
        await().until(() -> relay.awaitMember(C).frontends().equals(listedC.peerUrls()));
    }

    @Test
    void shouldNameCauseWhenReplacementStartsWithIdOfRemovedMember() throws InterruptedException {
        MemberId removed = MemberId.parse("f");
        a.lists(listedA, listedC);
        start("member-a", a.url(), uplinkOfA, Map.of("c", uplinkOfC));
        URI target = Relays.freeUrl();
        DiscoveringRelay ofC = start("member-f", target, uplinkOfC, Map.of("member-a", uplinkOfA));

        ListingMember founder = new ListingMember(target).is(removed);
        running.add(founder);
        founder.lists(listedA, voter(removed, listedC.peerUrls().get(0)));

        ofC.awaitUnrouted(C, "--initial-cluster-state existing");
        founder.awaitRounds();
        assertThat(ofC.status("problems").toString())
                .contains("member-f cannot be routed")
                .doesNotContain("PUT");

        founder.is(C).lists(listedA, listedC);
        await().until(() -> ofC.status("unrouted").isEmpty());
    }
}
