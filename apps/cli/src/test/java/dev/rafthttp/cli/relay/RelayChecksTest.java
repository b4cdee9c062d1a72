package dev.rafthttp.cli.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.config.ValidationException;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RelayChecksTest {
    private final RelayFlags flags = new RelayFlags();

    @TempDir
    private Path folder;

    @BeforeEach
    void fill() {
        flags.cluster.initialCluster = "a=http://127.0.0.1:11380,b=http://127.0.0.1:11381,c=http://127.0.0.1:11382";
        flags.cluster.token = "lab";
        flags.peering.targets = "a=http://127.0.0.1:21380,b=http://127.0.0.1:21381,c=http://127.0.0.1:21382";
        flags.api.listenNode = "http://127.0.0.1:2381";
        flags.shutdown.grace = "1500ms";
    }

    private RelayOptions conclude() {
        RelayChecks.Checked checked = check();
        return checked.options().apply(checked.derived().orElseThrow());
    }

    private RelayChecks.Checked check() {
        return new RelayChecks(flags, new ValidationErrors(), new LogNames()).conclude();
    }

    private List<String> errors() {
        return catchThrowableOfType(ValidationException.class, this::conclude).errors();
    }

    private void besideB() {
        flags.cluster.local = "b";
        flags.peering.targets = "b=http://127.0.0.1:21381";
        flags.peering.listenUplink = "http://10.0.0.2:2480";
        flags.peering.uplinks = "a=http://10.0.0.1:2480,c=http://10.0.0.3:2480";
    }

    @Test
    void shouldReachEveryMemberAtItsTargetWhenAlone() {
        RelayOptions options = conclude();

        assertThat(options.topology().cluster()).isEqualTo(ClusterId.parse("fa382b6b47c3c31"));
        assertThat(options.topology().local()).isEmpty();
        assertThat(options.members())
                .extracting(member -> member.name() + " " + member.id() + " " + member.nextHop())
                .containsExactly(
                        "a 2d1b1a9e7e94b7cb http://127.0.0.1:21380",
                        "b 2d6ad8dfaeaf7635 http://127.0.0.1:21381",
                        "c bf6e0f83ce820b52 http://127.0.0.1:21382");
        assertThat(options.shutdownGrace()).isEqualTo(Duration.ofMillis(1500));
    }

    @Test
    void shouldReachTheOthersAtTheirUplinksWhenBesideAMember() {
        besideB();

        RelayOptions options = conclude();

        assertThat(options.topology().local()).contains(MemberId.parse("2d6ad8dfaeaf7635"));
        assertThat(options.topology().listenUplink()).isEqualTo(Optional.of(URI.create("http://10.0.0.2:2480")));
        assertThat(options.members())
                .extracting(RelayMember::nextHop)
                .extracting(URI::toString)
                .containsExactly("http://10.0.0.1:2480", "http://127.0.0.1:21381", "http://10.0.0.3:2480");
    }

    @Test
    void shouldKeepChangesByTheIdOfTheMemberOrTheClusterWhenNoFolderIsNamed() {
        assertThat(conclude().stateDir()).isEqualTo(Path.of("./fa382b6b47c3c31.rafthttp/relay"));
        besideB();
        assertThat(conclude().stateDir()).isEqualTo(Path.of("./2d6ad8dfaeaf7635.rafthttp/relay"));
    }

    @Test
    void shouldTakeTheOptionsOfSnapshotsOnlyWhenThereAreUplinks() {
        flags.state.snapshotDir = "uploads";
        flags.limits.maxSnapshotDirBytes = "0";
        flags.limits.snapshotRate = "1MiB";
        assertThat(errors()).singleElement().asString().contains("--snapshot-rate", "only with --local");
        besideB();

        RelayOptions options = conclude();

        assertThat(options.snapshotDir()).contains(Path.of("uploads"));
        assertThat(options.limits().snapshotBytes()).isZero();
        assertThat(options.limits().snapshotRate()).isEqualTo(1 << 20);
    }

    @Test
    void shouldTakeCompressionOnlyWhenThereAreUplinks() {
        flags.network.compression = "zstd";
        assertThat(errors()).singleElement().asString().contains("--peer-compression", "only with --local");
        besideB();

        assertThat(conclude().limits().encoding().compression()).isPresent();
    }

    @Test
    void shouldTakeIdsAsGivenWhenTheyCannotBeDerived() {
        flags.cluster.memberIds = "c=1234abcd";
        flags.cluster.clusterId = "fa382b6b47c3c31";

        assertThat(conclude().members())
                .extracting(RelayMember::id)
                .extracting(MemberId::toString)
                .containsExactly("2d1b1a9e7e94b7cb", "2d6ad8dfaeaf7635", "1234abcd");
    }

    @Test
    void shouldAddTheOffsetToThePortWhenAMemberHasNoTarget() {
        flags.peering.targets = "b=http://127.0.0.1:9";
        flags.peering.targetPortOffset = "-1000";

        assertThat(conclude().members())
                .extracting(member -> member.nextHop().getPort())
                .containsExactly(10380, 9, 10382);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 'a number from -65534 to 65534, and not 0'",
        "ten, a number from",
        "54154, one that gives [http://127.0.0.1:11382] a port from 1 to 65535",
        "2, a URL where the relay does not listen"
    })
    void shouldSayWhatIsExpectedWhenTheOffsetIsWrong(String offset, String expected) {
        flags.peering.targets = null;
        flags.peering.targetPortOffset = offset;

        assertThat(errors()).singleElement().asString().contains("--target-port-offset", expected);
    }

    @Test
    void shouldLookTheClusterUpWhenThereAreUplinksAndNoInitialCluster() {
        besideB();
        flags.cluster.initialCluster = null;

        assertThat(check().derived()).isEmpty();
        assertThat(check().lookup().discovery().uplinks()).containsOnlyKeys("a", "c");
        assertThat(check().lookup().stateDir()).isEqualTo(Path.of("./b.rafthttp/relay"));
    }

    @Test
    void shouldAskForSomebodyToLearnFromWhenThereIsNoInitialCluster() {
        flags.cluster.initialCluster = null;
        flags.peering.targets = null;
        flags.cluster.followMembers = "false";

        assertThat(errors())
                .containsExactly(
                        "--initial-cluster is missing: expected NAME=http(s)://HOST:PORT of every member, since there"
                                + " is --follow-members=false",
                        "--targets is missing: expected NAME=http(s)://HOST:PORT of a running member, or"
                                + " --initial-cluster for a new cluster");
    }

    private void speakTls() {
        PeerTls files = new TestCa("ca").mutual(folder, "relay", "127.0.0.1");
        flags.tls.certFile = files.certFile().toString();
        flags.tls.keyFile = files.keyFile().toString();
        flags.tls.trustedCaFile = files.trustedCaFile().orElseThrow().toString();
        flags.tls.clientCertAuth = "true";
    }

    @Test
    void shouldSpeakTlsWhenThereIsACertificateAndEveryUrlIsHttps() {
        besideB();
        speakTls();
        flags.cluster.initialCluster = flags.cluster.initialCluster.replace("http:", "https:");
        flags.peering.targets = "b=https://127.0.0.1:21381";
        flags.peering.listenUplink = "https://10.0.0.2:2480";
        flags.peering.uplinks = "a=https://10.0.0.1:2480,c=https://10.0.0.3:2480";

        RelayOptions options = conclude();

        assertThat(options.topology().tls()).isPresent();
        assertThat(options.members())
                .extracting(RelayMember::nextHop)
                .extracting(URI::getScheme)
                .containsOnly("https");
    }

    @Test
    void shouldNameEachUrlWithoutTlsWhenThereIsACertificate() {
        besideB();
        speakTls();
        flags.cluster.initialCluster = flags.cluster.initialCluster.replace("http:", "https:");
        flags.peering.uplinks = "a=https://10.0.0.1:2480,c=http://10.0.0.3:2480";

        assertThat(errors())
                .containsExactlyInAnyOrder(
                        "--targets \"http://127.0.0.1:21381\": expected https, since there is --peer-cert-file",
                        "--listen-uplink \"http://10.0.0.2:2480\": expected https, since there is --peer-cert-file",
                        "--uplinks \"http://10.0.0.3:2480\": expected https, since there is --peer-cert-file");
    }

    @Test
    void shouldUseTlsOnlyToDialWhenItListensAtHttpAndChecksNoClients() {
        besideB();
        speakTls();
        flags.peering.uplinks = "a=https://a:443,c=https://c:443";
        flags.network.proxyUrl = "http://proxy:3128";
        flags.network.unreachable = "9s";
        assertThat(errors())
                .contains(
                        "--listen-uplink \"http://10.0.0.2:2480\": expected https, since there is --peer-client-cert-auth");

        flags.tls.clientCertAuth = null;
        flags.tls.certFile = null;
        flags.tls.keyFile = null;
        RelayOptions options = conclude();

        assertThat(options.topology().scheme()).isEqualTo("http");
        assertThat(options.topology().allowsEitherScheme()).isTrue();
        assertThat(options.topology().forwardProxy()).contains(URI.create("http://proxy:3128"));
        assertThat(options.limits().timeouts()).containsValue(Duration.ofSeconds(9));
    }

    @Test
    void shouldAskForACertificateWhenAUrlIsHttps() {
        flags.peering.targets = flags.peering.targets.replace("a=http:", "a=https:");

        assertThat(errors())
                .containsExactly(
                        "--targets \"https://127.0.0.1:21380\": expected http, or else --peer-trusted-ca-file or --peer-cert-file");
    }

    @Test
    void shouldKeepAllFrontendsWhenAMemberHasSeveral() {
        flags.cluster.initialCluster += ",a=http://127.0.0.1:11390";

        assertThat(conclude().members().get(0).frontends())
                .containsExactly(URI.create("http://127.0.0.1:11380"), URI.create("http://127.0.0.1:11390"));
    }

    @Test
    void shouldAskForTheClusterIdWhenMemberIdsAreGiven() {
        flags.cluster.memberIds = "c=1234abcd";

        assertThat(errors())
                .containsExactly("--cluster-id is missing: expected the cluster's ID, since there is --member-ids");
    }

    @Test
    void shouldNameTheMembersWithoutAWayWhenOneIsForgotten() {
        besideB();
        flags.peering.uplinks = "a=http://10.0.0.1:2480";
        flags.peering.targets = "a=http://127.0.0.1:21380";

        assertThat(errors())
                .containsExactly(
                        "--targets of b is missing: expected b=http(s)://HOST:PORT",
                        "--uplinks of c is missing: expected c=http(s)://HOST:PORT");
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost", "0.0.0.0", "[::ffff:127.0.0.1]"})
    void shouldRefuseALoopWhenATargetIsAFrontendInWhateverWords(String host) {
        flags.peering.targets = "a=http://" + host + ":11381,b=http://127.0.0.1:21381,c=http://127.0.0.1:21382";

        assertThat(errors())
                .containsExactly("--targets \"a=http://" + host + ":11381\": expected a URL where the relay does not"
                        + " listen, as it does at http://127.0.0.1:11381 by --initial-cluster");
    }

    @Test
    void shouldRefuseALoopWhenATargetIsOfThisMachineAndTheRelayListensAtEveryAddress() {
        besideB();
        flags.peering.listenUplink = "http://0.0.0.0:2480";
        flags.peering.targets = "b=http://127.0.0.9:2480";
        flags.peering.uplinks = "a=http://[::1]:2480,c=http://192.0.2.3:2480";

        assertThat(errors())
                .containsExactly(
                        "--targets \"b=http://127.0.0.9:2480\": expected a URL where the relay does not listen, as it"
                                + " does at http://0.0.0.0:2480 by --listen-uplink",
                        "--uplinks \"a=http://[::1]:2480\": expected a URL where the relay does not listen, as it"
                                + " does at http://0.0.0.0:2480 by --listen-uplink");
    }

    @Test
    void shouldTakeATargetWhoseNameHasNoAddress() {
        flags.peering.targets = "a=http://nowhere.invalid:11381,b=http://127.0.0.1:21381,c=http://127.0.0.1:21382";

        assertThat(conclude().members()).hasSize(3);
    }

    @Test
    void shouldRefuseAFrontendWhenAnotherMemberHasIt() {
        flags.cluster.initialCluster = "a=http://127.0.0.1:11380,b=http://127.0.0.1:11380";
        flags.peering.targets = "a=http://127.0.0.1:21380,b=http://127.0.0.1:21381";

        assertThat(errors())
                .containsExactly("--initial-cluster \"http://127.0.0.1:11380\": expected a URL that is not also in"
                        + " --initial-cluster or twice in this option");
    }

    @Test
    void shouldRefuseIdsWhenTwoMembersHaveTheSame() {
        flags.cluster.memberIds = "b=2d1b1a9e7e94b7cb";
        flags.cluster.clusterId = "fa382b6b47c3c31";

        assertThat(errors())
                .containsExactly("--member-ids \"b=2d1b1a9e7e94b7cb\": expected an ID that no other member has");
    }
}
