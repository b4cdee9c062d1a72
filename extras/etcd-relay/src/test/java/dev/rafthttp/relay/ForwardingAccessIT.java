package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.Relays.A;
import static dev.rafthttp.relay.fixture.Relays.B;
import static dev.rafthttp.relay.fixture.Relays.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.TlsOrigin;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests for which client certificates a relay forwards requests to member a. All have the same CA. */
class ForwardingAccessIT {
    private static final List<String> REQUESTS = List.of(
            "GET /raft/probing",
            "GET /version",
            "GET /members",
            "GET /members/hashkv",
            "GET /downgrade/enabled",
            "POST /members/promote/12",
            "POST /leases",
            "POST /leases/internal",
            "PUT /custom");
    private static final String FORWARDED = "HTTP/1.1 204 ";
    private static final String REJECTED = "HTTP/1.1 412 ";
    private static final String HOST_OF_B = "127.0.0.2";
    private static final String HOST_OF_C = "127.0.0.3";

    private final TestCa ca = new TestCa("ca");
    private final URI frontendOfA = secureUrl("127.0.0.1");
    private final URI frontendOfB = secureUrl("127.0.0.1");
    private final URI uplink = secureUrl("127.0.0.1");

    @TempDir
    private Path directory;

    private PeerTls ofA;
    private PeerTls ofB;
    private PeerTls foreign;
    private TlsOrigin a;
    private Relay relay;

    @BeforeEach
    void startMember() throws IOException {
        ofA = ca.mutual(directory, "member-a", "127.0.0.1");
        ofB = ca.mutual(directory, "member-b", HOST_OF_B);
        foreign = ca.mutual(directory, "web-shop", "192.0.2.7");
        a = new TlsOrigin(ofA);
    }

    @AfterEach
    void close() {
        relay.close();
        a.close();
    }

    /** Starts a relay and returns its listener for member a. */
    private URI start(boolean hasUplink, MemberBinding binding) {
        return start(hasUplink, binding, Relays.SETTINGS);
    }

    private URI start(boolean hasUplink, MemberBinding binding, TransportSettings settings) {
        Optional<MemberId> local = hasUplink ? Optional.of(A) : Optional.empty();
        relay = new Relay(Relays.options(
                new Topology(
                        Relays.CLUSTER,
                        local,
                        local.map(any -> uplink),
                        Optional.of(ca.mutual(directory, "relay", "127.0.0.1").toBuilder()
                                .binding(binding)
                                .build()),
                        PeerPaths.ETCD.with("PUT:/custom")),
                settings,
                Relays.member(A, frontendOfA, a.url()),
                Relays.member(B, frontendOfB, secureUrl(HOST_OF_B))));
        relay.start();
        return hasUplink ? uplink : frontendOfA;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldForwardEveryPathOnlyWhenCertificateBelongsToMember(boolean hasUplink) throws IOException {
        URI listener = start(hasUplink, MemberBinding.BY_HOST);

        for (String request : REQUESTS) {
            assertThat(response(listener, foreign, request))
                    .as(request)
                    .startsWith(REJECTED)
                    .endsWith("certificate belongs to no member\n");
        }
        assertThat(a.forwarded()).isEmpty();

        for (String request : REQUESTS) {
            assertThat(response(listener, ofB, request)).as(request).startsWith(FORWARDED);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET", "POST"})
    void shouldNotDiscloseUplinksWhenCertificateIsForeign(String method) throws IOException {
        start(true, MemberBinding.BY_HOST);

        assertThat(response(uplink, foreign, method + " /members")).doesNotContain(HOST_OF_B);
        assertThat(response(uplink, ofB, method + " /members")).contains(HOST_OF_B);
    }

    @Test
    void shouldRejectMemberWhenItDoesNotUseListener() throws IOException {
        start(true, MemberBinding.BY_HOST);

        assertThat(response(uplink, ofA, "GET /version")).startsWith(REJECTED);
        assertThat(response(frontendOfB, ofB, "GET /version")).startsWith(REJECTED);
        assertThat(response(frontendOfB, foreign, "GET /version")).startsWith(REJECTED);
    }

    @Test
    void shouldIgnoreHostsWhenCertificatesAreBoundByName() throws IOException {
        start(false, MemberBinding.byName("CN={name}"));
        PeerTls neighbor = ca.mutual(directory, "neighbor", "127.0.0.1", HOST_OF_B);
        PeerTls clientOfB = ca.mutual(directory, "member-b", "192.0.2.8");

        assertThat(response(frontendOfA, neighbor, "GET /version")).startsWith(REJECTED);
        assertThat(response(frontendOfA, clientOfB, "GET /version")).startsWith(FORWARDED);
    }

    @Test
    void shouldForwardForEveryTrustedCertificateWhenBindingIsOff() throws IOException {
        start(false, MemberBinding.NONE);

        assertThat(response(frontendOfA, foreign, "GET /version")).startsWith(FORWARDED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldStopForwardingOnOpenConnectionsWhenMemberIsRemoved(boolean hasUplink) throws IOException {
        URI listener = start(hasUplink, MemberBinding.BY_HOST);
        try (RawConnection idle = connect(listener, ofB);
                RawConnection slow = connect(listener, ofB)) {
            slow.send("POST /leases HTTP/1.1\nHost: a\nExpect: 100-continue\nContent-Length: 1\n\n");
            assertThat(slow.headers()).startsWith("HTTP/1.1 100 ");
            assertThat(idle.send("GET /version HTTP/1.1\nHost: a\n\n").headers())
                    .startsWith(FORWARDED);

            relay.membership().remove(B);

            assertThat(idle.send("GET /version HTTP/1.1\nHost: a\n\n").headers())
                    .startsWith(REJECTED);
            assertThat(slow.send("x").isClosedByPeer()).isTrue();
        }
        assertThat(a.forwarded()).containsExactly("/version");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepMemberConnectionsWhenUnauthenticatedClientsExceedTheirLimit(boolean hasUplink) throws IOException {
        AccessLimits limits = AccessLimits.DEFAULT
                .withConnections(64)
                .withConnectionsPerMember(8)
                .withHeaderTimeout(Duration.ofMinutes(1));
        URI listener = start(hasUplink, MemberBinding.BY_HOST, Relays.SETTINGS.withAccess(limits));
        List<RawConnection> renewals = new ArrayList<>();
        List<RawConnection> idle = new ArrayList<>();
        try (RawConnection post = connect(listener, ofB).send("POST /raft HTTP/1.1\n")) {
            // More than a member may have for Raft traffic, and than one address may have without a certificate.
            for (int i = 0; i < 12; i++) {
                renewals.add(connect(listener, ofB)
                        .send("POST /leases HTTP/1.1\nHost: a\nExpect: 100-continue\nContent-Length: 1\n\n"));
                assertThat(renewals.get(i).headers()).startsWith("HTTP/1.1 100 ");
                // On a busy machine, these handshakes together take longer than the relay's keep-alive timeout.
                post.send("X-Handshakes: " + i + "\n");
            }
            for (int i = 0; i <= limits.unauthenticatedConnectionsPerAddress(); i++) {
                idle.add(RawConnection.to(listener));
            }
            // Jetty registers new connections concurrently, so any of them can count as the oldest.
            CompletableFuture<?>[] closed = idle.stream()
                    .map(each -> CompletableFuture.supplyAsync(each::isClosedByPeer, task -> new Thread(task).start()))
                    .toArray(CompletableFuture<?>[]::new);
            assertThat(CompletableFuture.anyOf(closed).join()).isEqualTo(true);

            post.send("Host: a\nX-Server-From: b\n" + Relays.CLUSTER_HEADERS + "Content-Length: 0\n\n");
            assertThat(post.headers()).as("an empty message").startsWith("HTTP/1.1 400 ");
            renewals.forEach(renewal -> assertThat(renewal.send("x").headers()).startsWith(FORWARDED));
        } finally {
            renewals.forEach(RawConnection::close);
            idle.forEach(RawConnection::close);
        }
    }

    @Test
    void shouldForwardMemberListWhenJoiningMemberAsksBeforeItIsDiscovered() throws IOException {
        start(false, MemberBinding.BY_HOST);
        try (RawConnection joining = connect(frontendOfA, ca.mutual(directory, "member-c", HOST_OF_C))) {
            // The relay handles the second request directly after the first, so it precedes the addition.
            joining.send("HEAD /version HTTP/1.1\nHost: a\n\nGET /members HTTP/1.1\nHost: a\n\n");
            assertThat(joining.headers()).startsWith(REJECTED);

            relay.membership().put(Relays.member(C, secureUrl("127.0.0.1"), secureUrl(HOST_OF_C)));

            assertThat(joining.headers()).startsWith(FORWARDED);
        }
    }

    @Test
    void shouldNameRemedyWhenRelayOfNewMemberIsUnknown() {
        start(true, MemberBinding.BY_HOST);
        Optional<PeerTls> ofC = Optional.of(ca.mutual(directory, "relay-c", HOST_OF_C));
        try (RelayThreads threads = new RelayThreads();
                MemberListClient client = new MemberListClient(ofC, Optional.empty(), false, threads)) {
            threads.start();

            assertThat(client.fetchViaUplink(uplink).join().failure())
                    .isEqualTo("certificate belongs to no member; give that relay the uplink of this one");
        }
    }

    private static String response(URI listener, PeerTls certificate, String request) throws IOException {
        try (RawConnection client = connect(listener, certificate)) {
            return client.send(request + " HTTP/1.1\nHost: a\nX-Server-From: b\n" + Relays.CLUSTER_HEADERS
                            + MemberListClient.UPLINKS + ": ?1\nConnection: close\nContent-Length: 1\n\nx")
                    .rest();
        }
    }

    private static RawConnection connect(URI listener, PeerTls certificate) throws IOException {
        return RawConnection.to(listener, TlsMaterial.load(certificate).newContext());
    }

    private static URI secureUrl(String host) {
        return URI.create("https://" + host + ":" + Relays.freeUrl().getPort());
    }
}
