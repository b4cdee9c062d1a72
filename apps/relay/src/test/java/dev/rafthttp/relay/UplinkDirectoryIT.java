package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.ListingMember.added;
import static dev.rafthttp.relay.fixture.ListingMember.voter;
import static dev.rafthttp.relay.fixture.Relays.A;
import static dev.rafthttp.relay.fixture.Relays.B;
import static dev.rafthttp.relay.fixture.Relays.C;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.fixture.ListingMember;
import dev.rafthttp.relay.fixture.RawConnection;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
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

/** Relays beside members learn each other's uplinks. */
class UplinkDirectoryIT {
    private final ListingMember a = new ListingMember(Relays.freeUrl());
    private final List<AutoCloseable> running = new ArrayList<>(List.of(a));
    private final ListedMember listedA = voter(A, Relays.freeUrl());
    private final ListedMember listedB = voter(B, Relays.freeUrl());
    private final ListedMember listedC = added(C, Relays.freeUrl());
    private final URI uplinkOfA = Relays.freeUrl();
    private final URI uplinkOfC = Relays.freeUrl();

    @TempDir
    private Path folder;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private FollowingRelay start(LogNames names, Identity identity, DiscoveryOptions discovery, Optional<PeerTls> tls) {
        Topology topology = new Topology(identity.cluster(), identity.local(), discovery.ownUplink(), tls);
        FollowingRelay relay =
                new FollowingRelay(names, topology, discovery, identity, folder.resolve("state-" + running.size()));
        running.add(relay);
        return relay;
    }

    /** As a relay starts that has only {@code --local}, {@code --targets}, {@code --listen-uplink} and {@code --join}. */
    private FollowingRelay learning(String name, URI target, URI uplink, URI... join) throws InterruptedException {
        DiscoveryOptions discovery = FollowingRelay.discovery(
                Map.of(name, List.of(target)), OptionalInt.empty(), List.of(join), Optional.of(uplink));
        Identity identity = new IdentityLookup(
                        discovery, Optional.of(name), Optional.empty(), Optional.empty(), Optional.empty(), folder)
                .await(new CountDownLatch(1))
                .orElseThrow();
        return start(new LogNames(), identity, discovery, Optional.empty());
    }

    private String announce(MemberId member, URI uplink) {
        try (RawConnection forger = RawConnection.to(uplinkOfA)) {
            return forger.send("POST /raft/relays?member=" + member + "&uplink=" + uplink + " HTTP/1.0\n\n")
                    .headers();
        }
    }

    @Test
    void shouldReachAllRelaysWhenANewOneKnowsOnlyOneAndItsMemberHasNotStarted() throws InterruptedException {
        ListingMember b = new ListingMember(Relays.freeUrl());
        running.add(b);
        a.lists(listedA, listedB, listedC);
        b.lists(listedA, listedB);
        URI uplinkOfB = Relays.freeUrl();
        FollowingRelay ofA = learning("member-a", a.url(), uplinkOfA);
        FollowingRelay ofB = learning("member-b", b.url(), uplinkOfB, uplinkOfA);
        assertThat(ofA.awaitMember(B).nextHop()).isEqualTo(uplinkOfB);
        assertThat(ofA.awaitUnrouted(C, "no relay beside it has announced its uplink"))
                .startsWith("rafthttp relay --local c --join " + uplinkOfA + " --listen-uplink http://HOST:");

        FollowingRelay ofC = learning("new", Relays.freeUrl(), uplinkOfC, uplinkOfA);

        assertThat(ofC.awaitMember(A).nextHop()).isEqualTo(uplinkOfA);
        assertThat(ofC.awaitMember(B).nextHop()).isEqualTo(uplinkOfB);
        assertThat(ofA.awaitMember(C))
                .extracting(RelayMember::name, RelayMember::nextHop)
                .containsExactly("new", uplinkOfC);
        b.awaitRounds();
        assertThat(ofB.member(C)).as("before its own member lists it").isEmpty();
        b.lists(listedA, listedB, listedC);
        assertThat(ofB.awaitMember(C).nextHop()).isEqualTo(uplinkOfC);
    }

    @Test
    void shouldTakeNoUplinkWhenTheAnnouncementIsForged() throws InterruptedException {
        a.lists(listedA, listedB, listedC);
        FollowingRelay ofA = learning("member-a", a.url(), uplinkOfA);
        URI uplinkOfB = Relays.freeUrl();
        learning("member-b", Relays.freeUrl(), uplinkOfB, uplinkOfA);
        ofA.awaitMember(B);

        assertThat(announce(C, uplinkOfB)).contains(" 200 ");
        ofA.awaitUnrouted(C, "the relay there is beside member b");
        announce(C, a.url());
        ofA.awaitUnrouted(C, "it responded with 404");
        assertThat(announce(C, URI.create("file:/etc/passwd"))).contains(" 400 ");

        try (LogLines log = LogLines.of(UplinkDirectory.class)) {
            learning("member-b", Relays.freeUrl(), Relays.freeUrl(), uplinkOfA);
            await().untilAsserted(() -> assertThat(log.warnings())
                    .anyMatch(line -> line.contains(uplinkOfA + " looks for member b at " + uplinkOfB)));
        }
        a.awaitRounds();
        assertThat(ofA.awaitMember(B).nextHop()).isEqualTo(uplinkOfB);
    }

    @Test
    void shouldTakeAnUplinkOnlyWhenItsCertificateIsThatOfTheMember() {
        TestCa ca = new TestCa("ca");
        URI trusted = secure(uplinkOfC);
        FollowingRelay ofA = withTls(ca, A, "member-a", secure(uplinkOfA));

        withTls(ca, C, "member-b", secure(Relays.freeUrl()));
        ofA.awaitUnrouted(C, "is not that of member c");
        withTls(ca, C, "new", trusted);

        assertThat(ofA.awaitMember(C).nextHop()).isEqualTo(trusted);
    }

    private static URI secure(URI url) {
        return URI.create("https://" + url.getAuthority());
    }

    /** A relay whose member does not respond, and whose certificates are bound to names. */
    private FollowingRelay withTls(TestCa ca, MemberId local, String name, URI uplink) {
        LogNames names = new LogNames();
        PeerTls tls =
                ca.mutual(folder, name, "127.0.0.1").boundBy(MemberBinding.byName(List.of("CN={name}"), names::of));
        MemberList list = new MemberList(Relays.CLUSTER, List.of(listedA, listedB, listedC));
        RelayMember member = new RelayMember(local, name, List.of(), secure(Relays.freeUrl()));
        return start(
                names,
                new Identity(Relays.CLUSTER, Optional.of(local), List.of(member), Optional.of(list)),
                FollowingRelay.discovery(
                        Map.of(), OptionalInt.empty(), List.of(secure(uplinkOfA)), Optional.of(uplink)),
                Optional.of(tls));
    }
}
