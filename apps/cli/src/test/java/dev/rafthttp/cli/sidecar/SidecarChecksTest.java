package dev.rafthttp.cli.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.PeerTimeout;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.config.ValidationException;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.tls.AllowedPeers;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsProtocol;
import dev.rafthttp.tls.TlsVersion;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a sidecar understands its options, and its errors for wrong ones. */
class SidecarChecksTest {
    private static final String SUITE = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";

    private final SidecarFlags flags = new SidecarFlags();

    @TempDir
    private Path folder;

    @BeforeEach
    void setDefaults() {
        flags.member.token = "lab";
        flags.peering.peerDialect = "push";
        flags.peering.serverVersion = "3.6.0";
        flags.api.listenNode = "http://127.0.0.1:2381";
        flags.shutdown.grace = "5s";
    }

    private SidecarOptions conclude() {
        return new SidecarChecks(flags, new ValidationErrors()).conclude();
    }

    private void assertInvalids(String... lines) {
        assertThatThrownBy(this::conclude)
                .asInstanceOf(InstanceOfAssertFactories.type(ValidationException.class))
                .extracting(ValidationException::errors, InstanceOfAssertFactories.list(String.class))
                .containsExactlyInAnyOrder(lines);
    }

    @Test
    void shouldDeriveEtcdsIdsWhenMembersAreNamed() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380,b=http://127.0.0.1:11381,c=http://127.0.0.1:11382";

        SidecarOptions options = conclude();

        assertThat(options.member()).hasToString("2d1b1a9e7e94b7cb");
        assertThat(options.cluster()).hasToString("fa382b6b47c3c31");
        assertThat(options.peers())
                .extracting(peer -> peer.id().toString())
                .containsExactly("2d6ad8dfaeaf7635", "bf6e0f83ce820b52");
        assertThat(options.listenPeers()).containsExactly(URI.create("http://127.0.0.1:11380"));
    }

    @Test
    void shouldKeepThingsByTheMembersIdWhenNoFolderIsNamed() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380,b=http://127.0.0.1:11381,c=http://127.0.0.1:11382";
        flags.state.stateDir = "elsewhere";

        SidecarOptions options = conclude();

        assertThat(options.snapshotDir()).isEqualTo(Path.of("./2d1b1a9e7e94b7cb.rafthttp/snapshots"));
        assertThat(options.stateDir()).isEqualTo(Path.of("elsewhere"));
        assertThat(options.snapshotMaxAge()).hasHours(24);
        assertThat(options.snapshotSourceDir()).isEmpty();
        flags.state.snapshotMaxAge = "72h";
        flags.state.snapshotSourceDir = "outgoing";
        assertThat(conclude().snapshotMaxAge()).hasDays(3);
        assertThat(conclude().snapshotSourceDir()).contains(Path.of("outgoing"));
        flags.state.stateDir = null;
        assertThat(conclude().stateDir()).isEqualTo(Path.of("./2d1b1a9e7e94b7cb.rafthttp/state"));
    }

    @Test
    void shouldTakeASocketsPathUpToWhatJavaTakesAndNoLonger() throws IOException {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        Path longest = Files.createDirectory(
                folder.resolve("x".repeat(102 - folder.toString().length() - "//node.sock".length())));
        flags.api.listenNode = "unix:" + longest + "/node.sock";
        assertThat(conclude().listenNode().getPath()).hasSize(102);

        for (String wrong : List.of(longest + "/node1.sock", "/" + "\u00e9".repeat(60), longest + "nowhere/n")) {
            flags.api.listenNode = "unix:" + wrong;
            assertInvalids(
                    "--listen-node \"unix:" + wrong + "\": expected http(s)://HOST:PORT or unix:/PATH of at most 102"
                            + " bytes, in an existing directory whose path has at most 95");
        }
    }

    @Test
    void shouldTakeIdsOutrightWhenTheyAreGiven() {
        flags.member.memberId = "1";
        flags.member.clusterId = "cafe";
        flags.member.peers = List.of("1=http://127.0.0.1:1", "2=http://127.0.0.1:2,http://127.0.0.1:3");
        flags.peering.peerDialect = "etcd";

        assertThat(conclude().peers())
                .containsExactly(new NodePeer(
                        MemberId.parse("2"),
                        List.of(URI.create("http://127.0.0.1:2"), URI.create("http://127.0.0.1:3")),
                        Dialect.ETCD));
    }

    @Test
    void shouldTellEveryErrorAtOnceWhenThereAreSeveral() {
        flags.member.name = "z";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        flags.api.listenNode = "http://192.0.2.1:2381";
        flags.api.callbackUrl = "ftp://x";
        flags.tls.certFile = "server.pem";
        flags.peering.peerDialect = "pull";
        flags.peering.serverVersion = "3.6";

        assertInvalids(
                "--name \"z\": expected a name in --initial-cluster",
                "--listen-node \"http://192.0.2.1:2381\": expected a host on loopback, or --node-token-file, because"
                        + " otherwise everybody could use the API",
                "--callback-url \"ftp://x\": expected http(s)://HOST:PORT/PATH",
                "--peer-key-file is missing: expected a PEM file with the certificate's private key, not encrypted,"
                        + " since there is --peer-cert-file",
                "--peer-dialect \"pull\": expected push or etcd",
                "--server-version \"3.6\": expected major.minor.patch, as in 3.6.0");
    }

    @Test
    void shouldTellOfAWrongUrlOnlyWhenItIsTheMembersOwn() {
        flags.member.memberId = "a";
        flags.member.clusterId = "1";
        flags.member.peers = List.of("a=http://127.0.0.1", "b=http://127.0.0.1:11381");

        assertInvalids("--peer \"a=http://127.0.0.1\": expected a=http(s)://HOST:PORT; it has no port");
    }

    @Test
    void shouldRefuseAnIdWhenItIsGivenTwiceInOtherWords() {
        flags.member.memberId = "a";
        flags.member.clusterId = "1";
        flags.member.peers =
                List.of("a=http://127.0.0.1:11380", "0B=http://127.0.0.1:11381", "b=http://127.0.0.1:11382");

        assertInvalids("--peer \"b\": expected an ID that no other member has");
    }

    @Test
    void shouldRefuseACallbackThatIsTheSidecarItselfInWhateverWords() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        flags.peering.listenPeerUrls = "http://0.0.0.0:11380";
        flags.api.callbackUrl = "http://localhost:2381/take";
        assertInvalids(
                "--callback-url \"http://localhost:2381/take\": expected a URL where the sidecar does not listen, as it"
                        + " does by --listen-node");

        flags.api.callbackUrl = "http://127.0.0.2:11380/take";
        assertInvalids(
                "--callback-url \"http://127.0.0.2:11380/take\": expected a URL where the sidecar does not listen, as"
                        + " it does by --listen-peer-urls");
    }

    @Test
    void shouldRefuseBothFormsOfIdentityWhenBothAreGiven() {
        flags.member.name = "a";
        flags.member.memberId = "1";
        flags.member.clusterId = "cafe";
        flags.peering.listenPeerUrls = "http://127.0.0.1:1";

        assertInvalids("--name \"a\": expected nothing, since there is --member-id, --cluster-id or --peer");
    }

    @Test
    void shouldSpeakTlsWhenCertificateKeyAndCaAreGiven() {
        PeerTls files = givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380,b=https://127.0.0.1:11381,c=http://127.0.0.1:11382";

        SidecarOptions options = conclude();

        assertThat(options.tls()).contains(files);
        assertThat(options.listenPeers()).containsExactly(URI.create("https://127.0.0.1:11380"));
        assertThat(options.peers())
                .extracting(peer -> peer.urls().get(0).getScheme())
                .containsExactlyInAnyOrder("https", "http");
    }

    @Test
    void shouldUseTlsOnlyToDialWhenItListensAtHttpAndChecksNoClients() {
        PeerTls files = givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://a:443,b=https://b:443";
        flags.peering.listenPeerUrls = "http://127.0.0.1:11380";
        assertInvalids(
                "--listen-peer-urls \"http://127.0.0.1:11380\": expected https, since there is --peer-client-cert-auth");

        flags.tls.clientCertAuth = null;
        assertThat(conclude().tls().orElseThrow().certFile()).isEqualTo(files.certFile());

        flags.tls.certFile = null;
        flags.tls.keyFile = null;
        assertThat(conclude().tls())
                .contains(PeerTls.trusting(files.trustedCaFile().orElseThrow()));
    }

    @Test
    void shouldRefuseACertificateWhenNoUrlIsHttps() {
        givenFiles("a");
        flags.tls.clientCertAuth = null;
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380,b=http://127.0.0.1:11381";

        assertInvalids("--initial-cluster \"http://127.0.0.1:11380\": expected https, since there is --peer-cert-file");
    }

    @Test
    void shouldTakeProxyAndTimeoutsWhenTheyAreGiven() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        flags.network.proxyUrl = "http://proxy:3128";
        flags.network.unreachable = "3s";

        assertThat(conclude().forwardProxy()).contains(URI.create("http://proxy:3128"));
        assertThat(conclude().limits().timeouts()).containsOnlyKeys(PeerTimeout.UNREACHABLE);
    }

    @Test
    void shouldCoalesceHeartbeatsOnlyWhenADelayOfUpToASecondIsGiven() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        assertThat(conclude().heartbeatCoalescing()).isZero();
        flags.peering.heartbeatCoalescing = "0";
        assertThat(conclude().heartbeatCoalescing()).isZero();
        flags.peering.heartbeatCoalescing = "5ms";
        assertThat(conclude().heartbeatCoalescing()).hasMillis(5);

        flags.peering.heartbeatCoalescing = "2s";
        assertInvalids("--peer-heartbeat-coalescing \"2s\": expected 0, or a number with a unit, ms or s, up to 1s");
    }

    @Test
    void shouldSpeakNoTlsWhenNothingSaysSo() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        flags.tls.clientCertAuth = "false";

        assertThat(conclude().tls()).isEmpty();
    }

    private PeerTls givenFiles(String member) {
        PeerTls files = new TestCa("ca").mutual(folder, member, "127.0.0.1");
        flags.tls.certFile = files.certFile().toString();
        flags.tls.keyFile = files.keyFile().toString();
        flags.tls.trustedCaFile = files.trustedCaFile().orElseThrow().toString();
        flags.tls.clientCertAuth = "true";
        return files;
    }

    @Test
    void shouldTellEveryErrorAtOnceWhenFilesCannotBeUsed() throws Exception {
        givenFiles("a");
        PeerTls other = new TestCa("ca").mutual(folder, "other", "127.0.0.1");
        flags.tls.keyFile = other.keyFile().toString();
        flags.tls.trustedCaFile = folder.resolve("absent.pem").toString();
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380,b=https://127.0.0.1:11381";
        flags.peering.listenPeerUrls = "https://127.0.0.1:2381,http://127.0.0.1:3";

        assertInvalids(
                "--listen-peer-urls \"https://127.0.0.1:2381\": expected a URL that is not also in --listen-node or"
                        + " twice in this option",
                "--listen-peer-urls \"http://127.0.0.1:3\": expected https, since there is --peer-cert-file",
                "--peer-key-file \"" + other.keyFile()
                        + "\": expected a PEM file with the certificate's private key, not"
                        + " encrypted; but the file holds a private key that does not belong to the certificate",
                "--peer-trusted-ca-file \"" + folder.resolve("absent.pem")
                        + "\": expected a PEM file with the certificates of the"
                        + " CAs that issue the peers' certificates; but the file is not there");
    }

    @Test
    void shouldSayWhatIsMissingWhenOnlyResponsesAreAskedFor() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.clientCertAuth = "true";

        assertInvalids(
                "--peer-cert-file is missing: expected a PEM file with this member's certificate, and after it those"
                        + " of intermediate CAs, since there is --peer-client-cert-auth",
                "--peer-key-file is missing: expected a PEM file with the certificate's private key, not encrypted,"
                        + " since there is --peer-client-cert-auth",
                "--peer-trusted-ca-file is missing: expected a PEM file with the certificates of the CAs that issue"
                        + " the peers' certificates, since there is --peer-client-cert-auth");
    }

    @Test
    void shouldAskForACertificateWhenItsOwnUrlIsHttps() {
        flags.member.memberId = "1";
        flags.member.clusterId = "cafe";
        flags.member.peers = List.of("1=https://127.0.0.1:1", "2=https://127.0.0.1:2");
        flags.tls.clientCertAuth = "yes";

        assertInvalids(
                "--peer \"https://127.0.0.1:1\": expected http, or else --peer-cert-file and --peer-key-file",
                "--peer-client-cert-auth \"yes\": expected true or false");
    }

    @Test
    void shouldTakeListsOfAllowedPeersWhenPeersMustHaveCertificates() {
        PeerTls files = givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.allowedCn = "a, b";

        assertThat(conclude().tls()).contains(files.allowing(AllowedPeers.withCommonName("a", "b")));

        flags.tls.allowedCn = null;
        flags.tls.allowedHostname = "b.example.org,192.0.2.1";

        assertThat(conclude().tls()).contains(files.allowing(AllowedPeers.withHostname("b.example.org", "192.0.2.1")));
    }

    @Test
    void shouldRefuseListsOfAllowedPeersWhenPeersNeedNoCertificate() {
        givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.clientCertAuth = null;
        flags.tls.allowedCn = "a,b";

        assertInvalids("--peer-cert-allowed-cn \"a,b\": expected nothing, or else --peer-client-cert-auth");
    }

    @Test
    void shouldRefuseListsOfAllowedPeersWhenThereAreTwoOrAnEntryIsEmpty() {
        givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.allowedCn = "a,,b";
        flags.tls.allowedHostname = "b.example.org";

        assertInvalids(
                "--peer-cert-allowed-cn \"a,,b\": expected CNs, of 1 character or more each, with commas between",
                "--peer-cert-allowed-hostname \"b.example.org\": expected nothing, since there is"
                        + " --peer-cert-allowed-cn \"a,,b\"");
    }

    @Test
    void shouldBindCertificatesByTheNamesOfInitialClusterWhenATemplateAsksForThem() {
        givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380,b=https://127.0.0.1:11381";
        flags.tls.memberName = "spiffe://example.org/member/{name}, CN={id}";

        SidecarOptions options = conclude();

        MemberBinding binding = options.tls().orElseThrow().binding();
        NodePeer b = options.peers().get(0);
        assertThat(binding.expected(b.id(), b.urls())).isEqualTo("spiffe://example.org/member/b or CN=" + b.id());
        assertThat(binding.expected(new MemberId(0xd), List.of())).isEqualTo("spiffe://example.org/member/d or CN=d");
    }

    @Test
    void shouldBindCertificatesByTheHostUnlessToldNotTo() {
        givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";

        assertThat(conclude().tls().orElseThrow().binding()).isSameAs(MemberBinding.BY_HOST);

        flags.tls.memberName = "any";

        assertThat(conclude().tls().orElseThrow().binding()).isSameAs(MemberBinding.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CN=etcd", "{name},any", "{name},"})
    void shouldRefuseANameOfCertificatesWhenAllMembersWouldHaveIt(String names) {
        givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.memberName = names;

        assertInvalids("--peer-cert-member-name \"" + names + "\": expected names with {name}, {id} or {host} in each,"
                + " with commas between, or any");
    }

    @Test
    void shouldTellOnlyTheWrongResponseWhenItSaysWhetherPeersAreAsked() {
        givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.clientCertAuth = "yes";
        flags.tls.allowedCn = "a";

        assertInvalids("--peer-client-cert-auth \"yes\": expected true or false");
    }

    @Test
    void shouldSpeakTlsWithTheNodeWhenThereIsACertificateAndTheUrlsAreHttps() {
        PeerTls files = new TestCa("ca").mutual(folder, "node", "127.0.0.1");
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        flags.api.certFile = files.certFile().toString();
        flags.api.keyFile = files.keyFile().toString();
        assertInvalids("--listen-node \"http://127.0.0.1:2381\": expected https, since there is --node-cert-file");

        flags.api.listenNode = "https://127.0.0.1:2381";
        flags.api.maxVersion = "TLS1.2";
        flags.api.cipherSuites = SUITE;
        flags.api.callbackUrl = "https://127.0.0.1:8080/take";
        flags.api.nodeTrustedCaFile = files.trustedCaFile().orElseThrow().toString();

        SidecarOptions options = conclude();

        assertThat(options.nodeTls())
                .contains(PeerTls.of(files.certFile(), files.keyFile())
                        .speaking(new TlsProtocol(TlsVersion.TLS_1_2, TlsVersion.TLS_1_2, List.of(SUITE))));
        assertThat(options.callbackCa()).isPresent();
    }

    @Test
    void shouldSayWhatIsMissingWhenTheNodesUrlIsHttps() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        flags.api.listenNode = "https://127.0.0.1:2381";
        flags.api.nodeTrustedCaFile = "ca.pem";
        flags.api.minVersion = "TLS1.3";

        assertInvalids(
                "--node-tls-min-version \"TLS1.3\": expected nothing, or else --node-cert-file",
                "--listen-node \"https://127.0.0.1:2381\": expected http, or else --node-cert-file and --node-key-file",
                "--node-trusted-ca-file \"ca.pem\": expected nothing, or else --callback-url https://…");
    }

    @Test
    void shouldTakeVersionsAndCipherSuitesAsEtcdNamesThem() {
        PeerTls files = givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.maxVersion = "TLS1.2";
        flags.tls.cipherSuites = SUITE + ", TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

        assertThat(conclude().tls())
                .contains(files.speaking(new TlsProtocol(
                        TlsVersion.TLS_1_2,
                        TlsVersion.TLS_1_2,
                        List.of(SUITE, "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"))));
    }

    @Test
    void shouldSayWhatIsWrongWhenNobodyCouldAgreeOnAVersionOrSuite() {
        givenFiles("a");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.minVersion = "TLSv1.3";
        flags.tls.cipherSuites = "TLS_RSA_WITH_NULL_SHA256";
        assertInvalids(
                "--peer-tls-min-version \"TLSv1.3\": expected TLS1.2 or TLS1.3",
                "--peer-cipher-suites \"TLS_RSA_WITH_NULL_SHA256\": expected a cipher suite of TLS1.2 that this JVM"
                        + " speaks, as in TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");

        flags.tls.minVersion = "TLS1.3";
        flags.tls.cipherSuites = SUITE;
        assertInvalids("--peer-cipher-suites \"" + SUITE
                + "\": expected nothing, since they are for TLS1.2, and there is --peer-tls-min-version");

        flags.tls.maxVersion = "TLS1.2";
        assertInvalids("--peer-tls-min-version \"TLS1.3\": expected a version that is not newer than"
                + " --peer-tls-max-version TLS1.2");
    }

    @Test
    void shouldTakeAFileOfRevokedCertificatesOrSayWhatIsWrongWithIt() throws Exception {
        PeerTls files = givenFiles("a");
        Path list = folder.resolve("revoked.pem");
        flags.member.name = "a";
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        flags.tls.crlFile = list.toString();

        assertInvalids(
                "--peer-crl-file \"" + list + "\": expected a PEM or DER file with certificate revocation lists of the"
                        + " CAs that issue the peers' certificates; but the file is not there");
        Files.writeString(list, TestCa.pem(new TestCa("intermediate").revoke()));
        assertThat(conclude().tls()).contains(files.refusingRevoked(list));
    }

    @Test
    void shouldTakeTheTimeInWhichStreamsAreRenewedOnlyWithTls() {
        flags.member.name = "a";
        flags.member.initialCluster = "a=http://127.0.0.1:11380";
        flags.tls.renewal = "10s";
        assertInvalids("--peer-tls-renewal \"10s\": expected nothing, or else --peer-cert-file");

        PeerTls files = givenFiles("a");
        flags.member.initialCluster = "a=https://127.0.0.1:11380";
        assertThat(conclude().tls()).contains(files.renewingWithin(Duration.ofSeconds(10)));

        flags.tls.renewal = "soon";
        assertInvalids("--peer-tls-renewal \"soon\": expected a number with a unit, ms, s or m, from 1ms to 3600s");
    }
}
