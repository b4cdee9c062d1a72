package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.ListingMember.added;
import static dev.rafthttp.relay.fixture.ListingMember.voter;
import static dev.rafthttp.relay.fixture.Relays.A;
import static dev.rafthttp.relay.fixture.Relays.B;
import static dev.rafthttp.relay.fixture.Relays.C;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.fixture.EventReader;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.fixture.ListingMember;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.OsErrors;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a standalone relay in front of members a and b, which serve scripted member lists. */
class MembershipWatcherIT {
    private static final int OFFSET = -1;

    private final ListingMember a = new ListingMember(Relays.freeUrl());
    private final ListingMember b = new ListingMember(Relays.freeUrl());
    private final ListedMember listedA = voter(A, Relays.freeUrl());
    private final ListedMember listedB = voter(B, Relays.freeUrl());
    private final URI otherTargetOfB = Relays.freeUrl();
    private final URI frontendOfC = Relays.freeUrl();

    @TempDir
    private Path state;

    private DiscoveringRelay relay;

    private DiscoveryOptions discovery(OptionalInt offset) {
        return DiscoveringRelay.discovery(
                Map.of("member-a", List.of(a.url()), "member-b", List.of(b.url(), otherTargetOfB)), offset, Map.of());
    }

    private void start(OptionalInt offset) {
        bothList(listedA, listedB);
        Identity identity = DiscoveringRelay.derived(
                Relays.alone(),
                Relays.member(A, listedA.peerUrls().get(0), a.url()),
                Relays.member(B, listedB.peerUrls().get(0), b.url()));
        relay = new DiscoveringRelay(Relays.alone(), discovery(offset), identity, state);
    }

    private void bothList(ListedMember... members) {
        a.lists(members);
        b.lists(members);
    }

    @AfterEach
    void close() {
        if (relay != null) {
            relay.close();
        }
        a.close();
        b.close();
    }

    private String streamOfBAtA() {
        try (RawConnection client = RawConnection.to(listedA.peerUrls().get(0))) {
            return client.send(Relays.streamRequest()).headers();
        }
    }

    @Test
    void shouldTrackMemberAdditionPromotionAndMove() {
        start(OptionalInt.empty());
        a.lists(listedA, listedB, added(C, frontendOfC));
        URI target = Relays.freeUrl();

        relay.awaitUnrouted(C, "unused target URL; set one with PUT /v1/members/c");
        assertThat(relay.request("GET /metrics", "")).contains("rafthttp_relay_unrouted_members 1");
        assertThat(relay.request("PUT /v1/members/c", "{\"target\":\"" + target + "\"}"))
                .contains(" 200 ");
        await().untilAsserted(() ->
                assertThat(relay.member(C)).contains(new RelayMember(C, "c", List.of(frontendOfC), target, true)));
        await().until(() -> relay.status("unrouted").isEmpty());

        b.lists(listedA, listedB, added(C, frontendOfC));
        URI moved = Relays.freeUrl();
        a.lists(listedA, listedB, voter(C, moved));
        await().untilAsserted(() -> assertThat(relay.member(C))
                .as("member c while b still lists the old URL")
                .contains(new RelayMember(C, "member-c", List.of(moved, frontendOfC), target, false)));

        b.lists(listedA, listedB, voter(C, moved));
        await().untilAsserted(() -> assertThat(relay.awaitMember(C).frontends()).containsExactly(moved));
    }

    @Test
    void shouldPersistTargetDerivedFromPortOffset() {
        start(OptionalInt.of(OFFSET));
        // Use an unusual loopback address to avoid port conflicts with other processes.
        URI peerUrl = URI.create("http://127.0.0.77:" + frontendOfC.getPort());
        bothList(listedA, listedB, voter(C, peerUrl));
        RelayMember learned = relay.awaitMember(C);
        assertThat(learned.nextHop()).hasHost("127.0.0.77").hasPort(peerUrl.getPort() + OFFSET);

        a.close();
        b.close();
        relay.restart();

        assertThat(relay.member(C)).contains(learned);
    }

    private String postOfBToA(String path, byte[] body) {
        try (RawConnection client = RawConnection.to(listedA.peerUrls().get(0))) {
            return client.send(Relays.headersOfB("POST " + path, body.length))
                    .send(body)
                    .headers();
        }
    }

    @Test
    void shouldRejectPostsWhileWrongMemberListensAtTarget() {
        start(OptionalInt.empty());
        a.is(B);

        assertThat(postOfBToA("/raft", Relays.heartbeatOfB())).startsWith("HTTP/1.1 412 ");
        assertThat(postOfBToA("/raft/snapshot", Relays.snapshotHeader())).startsWith("HTTP/1.1 412 ");
        assertThat(a.posts()).isZero();
        relay.awaitUnrouted(A, "a different member is listening on target " + a.url());

        a.is(A);
        await().until(() -> postOfBToA("/raft", Relays.heartbeatOfB()), headers -> headers.startsWith("HTTP/1.1 204 "));
        await().until(() -> relay.status("unrouted").isEmpty());
    }

    @Test
    void shouldKeepLearnedTargetWhenRelayRestartsWithOldOptions() {
        start(OptionalInt.empty());
        b.close();
        try (ListingMember moved = new ListingMember(otherTargetOfB).is(B)) {
            moved.lists(listedA, listedB);
            await().until(() -> relay.awaitMember(B).nextHop().equals(otherTargetOfB));
        }

        relay.restart();

        assertThat(relay.awaitMember(B).nextHop()).isEqualTo(otherTargetOfB);
    }

    @Test
    void shouldReassignTargetWhenUrlOfStoppedMemberIsReused() {
        start(OptionalInt.of(OFFSET));
        URI reused = URI.create("http://127.0.0.77:" + frontendOfC.getPort());
        URI moved = URI.create("http://127.0.0.78:" + frontendOfC.getPort());
        MemberId d = MemberId.parse("d");
        bothList(listedA, listedB, voter(C, reused));
        URI target = relay.awaitMember(C).nextHop();

        bothList(listedA, listedB, voter(C, moved), voter(d, reused));

        await().untilAsserted(() -> assertThat(relay.member(d)).contains(Relays.member(d, reused, target)));
        assertThat(relay.awaitMember(C).nextHop()).hasHost("127.0.0.78");
    }

    @Test
    void shouldRejectTargetOfAnotherMember() {
        start(OptionalInt.empty());

        assertThat(relay.request(
                        "PUT /v1/members/b",
                        "{\"target\":\"" + a.url() + "\",\"name\":\"member-b\",\"frontend\":\""
                                + listedB.peerUrls().get(0) + "\"}"))
                .contains(" 400 ", "it is already used by member member-a (a)");
    }

    @Test
    void shouldRemoveMemberOnlyWhenPeerConfirms() {
        start(OptionalInt.empty());
        a.lists(listedA);
        b.lists();
        b.hasRemoved(B);
        await().until(() -> a.wasAskedAbout(B) && b.wasAskedAbout(A));
        a.awaitRounds();
        assertThat(relay.member(A)).isPresent();
        assertThat(relay.member(B)).isPresent();

        b.lists(listedA, listedB);
        a.hasRemoved(B);

        await().until(() -> relay.member(B).isEmpty());
        a.lists(listedA, listedB);
        a.awaitRounds();
        assertThat(relay.member(B)).as("while a replays its log").isEmpty();
        assertThat(relay.status("unrouted")).isEmpty();
        assertThat(streamOfBAtA()).startsWith("HTTP/1.1 410 ");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReconfirmRemovalAfterRestart(boolean isRestored) {
        start(OptionalInt.empty());
        a.lists(listedA);
        a.hasRemoved(B);
        await().until(() -> relay.member(B).isEmpty());
        a.close();

        relay.restart();

        assertThat(streamOfBAtA()).startsWith("HTTP/1.1 404 ");
        try (ListingMember back = new ListingMember(a.url())) {
            if (isRestored) {
                back.lists(listedA, listedB);
                assertThat(relay.awaitMember(B).nextHop()).isEqualTo(b.url());
            } else {
                back.lists(listedA);
                back.hasRemoved(B);
                await().until(this::streamOfBAtA, headers -> headers.startsWith("HTTP/1.1 410 "));
            }
        }
    }

    @Test
    void shouldIgnoreTargetFromDifferentCluster() {
        start(OptionalInt.of(OFFSET));

        b.lists(ClusterId.parse("beef"), listedB, voter(C, frontendOfC));
        b.hasRemoved(A);

        relay.awaitUnrouted(B, "cluster ID mismatch (expected cafe, got beef)");
        relay.awaitUnrouted(B, "--initial-cluster-state existing");
        b.awaitRounds();
        assertThat(relay.member(A)).isPresent();
        assertThat(relay.member(C)).isEmpty();
    }

    @Test
    void shouldKeepFrontendWhenNewPeerUrlIsInUse() throws IOException {
        start(OptionalInt.empty());
        URI moved = Relays.freeUrl();

        try (ServerSocket taken = new ServerSocket(moved.getPort(), 1, InetAddress.getLoopbackAddress())) {
            bothList(listedA, voter(B, moved));

            relay.awaitUnrouted(B, ":" + taken.getLocalPort() + ": " + OsErrors.addressInUse());
            assertThat(relay.awaitMember(B).frontends()).isEqualTo(listedB.peerUrls());
        }

        await().untilAsserted(() -> assertThat(relay.awaitMember(B).frontends()).containsExactly(moved));
    }

    @Test
    void shouldDiscoverClusterAndBindPeerUrlOnceReleased() throws InterruptedException {
        ListedMember direct = voter(B, b.url());
        bothList(listedA, direct);
        DiscoveryOptions discovery = discovery(OptionalInt.empty());
        IdentityLookup lookup = new IdentityLookup(
                discovery, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), state);
        Identity identity = lookup.await(new CountDownLatch(1)).orElseThrow();
        assertThat(identity.cluster()).isEqualTo(Relays.CLUSTER);
        relay = new DiscoveringRelay(Relays.alone(), discovery, identity, state);
        assertThat(relay.member(A)).contains(Relays.member(A, listedA.peerUrls().get(0), a.url()));
        relay.awaitUnrouted(B, "bypass the relay");

        b.close();
        try (ListingMember moved = new ListingMember(otherTargetOfB)) {
            moved.lists(listedA, direct);
            await().untilAsserted(
                            () -> assertThat(relay.member(B)).contains(Relays.member(B, b.url(), otherTargetOfB)));
        }

        a.close();
        assertThat(lookup.await(new CountDownLatch(0)).map(Identity::cluster)).contains(Relays.CLUSTER);
        assertThatExceptionOfType(StateFileException.class)
                .isThrownBy(() -> new ClusterFile(state).identity(Optional.of("member-a"), Optional.empty()))
                .withMessageContaining("belongs to a standalone relay, not the relay for member member-a");
    }

    @Test
    void shouldWarnWhenTargetsReportDifferentClusters() throws InterruptedException {
        a.lists(listedA);
        b.lists(ClusterId.parse("beef"), listedB);
        IdentityLookup lookup = new IdentityLookup(
                discovery(OptionalInt.empty()),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                state);

        try (LogLines log = LogLines.of(IdentityLookup.class)) {
            assertThat(lookup.await(new CountDownLatch(0))).isEmpty();
            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains(b.url() + " belongs to cluster beef", "conflicting cluster IDs");
        }
    }

    @Test
    void shouldPublishNoEventForRemovalsThatAreLoadedAtRestart() throws Exception {
        start(OptionalInt.empty());
        a.lists(listedA);
        a.hasRemoved(B);
        await().until(() -> relay.member(B).isEmpty());
        relay.request("DELETE /v1/members/c", "");

        relay.restart();
        await().until(() -> relay.status("removed").size() == 2);
        relay.request("DELETE /v1/members/d", "");

        try (EventReader events = EventReader.open(HttpClient.newHttpClient(), relay.api(), "0000000000000000-0-0")) {
            assertThat(events.await("member-removed")).contains("\"member\":\"d\"");
        }
    }
}
