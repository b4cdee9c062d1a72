package dev.rafthttp.cli.relay;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.options.Probe;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Tests parsing and validation of the relay options. */
class RelayArgumentsTest {
    @TempDir
    private Path directory;

    @Command(name = "probe")
    private static final class Parser extends Probe<RelayArguments.Plan> {
        @Mixin
        private final RelayArguments arguments = new RelayArguments();

        @Override
        protected RelayArguments.Plan evaluate() {
            return arguments.plan(new ListenAddresses());
        }
    }

    /** Expands the placeholders for common options. */
    private String expand(String text) {
        String all = text.replace("$ALONE", "$LAB --target-port-offset=10000")
                .replace("$BESIDE", "$LOCAL --uplinks=a=http://10.0.0.1:2480,c=http://10.0.0.3:2480")
                .replace("$LOCAL", "--local=b --targets=b=http://127.0.0.1:21381 --listen-uplink=http://10.0.0.2:2480")
                .replace(
                        "$LAB",
                        "--initial-cluster-token=lab --initial-cluster="
                                + "a=http://127.0.0.1:11380,b=http://127.0.0.1:11381,c=http://127.0.0.1:11382");
        if (!all.contains("$")) {
            return all;
        }
        PeerTls files = new TestCa("ca").mutual(directory, "relay", "127.0.0.1");
        return all.replace("$MUTUAL", "$CERT $CA --peer-client-cert-auth")
                .replace("$CERT", "--peer-cert-file=" + certFile(files) + " --peer-key-file=" + keyFile(files))
                .replace(
                        "$CA", "--peer-trusted-ca-file=" + files.trustedCaFile().orElseThrow());
    }

    private RelayOptions parse(String options) {
        RelayArguments.Plan plan = new Parser().parse(expand(options));
        return plan.options().apply(plan.derived().orElseThrow());
    }

    @Test
    void shouldRouteAllMembersToTargetsWhenNoLocalMemberIsSet() {
        RelayOptions options = parse("$LAB --shutdown-grace=1.5s"
                + " --targets=a=http://127.0.0.1:21380,b=http://127.0.0.1:21381,c=http://nowhere.invalid:11381");

        assertThat(options.topology().cluster()).isEqualTo(ClusterId.parse("fa382b6b47c3c31"));
        assertThat(options.topology().local()).isEmpty();
        assertThat(options.members())
                .extracting(member -> member.name() + " " + member.id() + " " + member.nextHop())
                .containsExactly(
                        "a 2d1b1a9e7e94b7cb http://127.0.0.1:21380",
                        "b 2d6ad8dfaeaf7635 http://127.0.0.1:21381",
                        "c bf6e0f83ce820b52 http://nowhere.invalid:11381");
        assertThat(options.shutdownGrace()).isEqualTo(Duration.ofMillis(1500));
        assertThat(options.storage()).isEqualTo(Storage.in(Path.of("./fa382b6b47c3c31.rafthttp/relay")));
    }

    @Test
    void shouldRouteNonLocalMembersToUplinks() {
        RelayOptions options = parse("$LAB $BESIDE --peer-compression=zstd --snapshot-rate=1MiB"
                + " --snapshot-dir=uploads --max-snapshot-dir-bytes=1GiB");

        assertThat(options.topology().local()).contains(MemberId.parse("2d6ad8dfaeaf7635"));
        assertThat(options.topology().listenUplink()).contains(URI.create("http://10.0.0.2:2480"));
        assertThat(options.members())
                .extracting(member -> member.nextHop().toString())
                .containsExactly("http://10.0.0.1:2480", "http://127.0.0.1:21381", "http://10.0.0.3:2480");
        assertThat(options.storage())
                .isEqualTo(new Storage(Path.of("./2d6ad8dfaeaf7635.rafthttp/relay"), Path.of("uploads"), 1 << 30));
        assertThat(options.transport().encoding().compression()).isPresent();
    }

    @Test
    void shouldFollowMembershipUnlessDisabled() {
        assertThat(parse("$ALONE").discovery()).isPresent();
        assertThat(parse("$ALONE --follow-members").discovery()).isPresent();
        assertThat(parse("$ALONE --follow-members=false").discovery()).isEmpty();
    }

    @Test
    void shouldPreferExplicitIdsOverDerivedIds() {
        assertThat(parse("$ALONE --member-ids=c=1234abcd --cluster-id=fa382b6b47c3c31")
                        .members())
                .extracting(member -> member.id().toString())
                .containsExactly("2d1b1a9e7e94b7cb", "2d6ad8dfaeaf7635", "1234abcd");
    }

    @Test
    void shouldApplyPortOffsetWhenMemberHasNoTarget() {
        assertThat(parse("$LAB --targets=b=http://127.0.0.1:9 --target-port-offset=-1000")
                        .members())
                .extracting(member -> member.nextHop().getPort())
                .containsExactly(10380, 9, 10382);
    }

    @Test
    void shouldKeepAllFrontendsWhenMemberHasSeveralUrls() {
        RelayOptions options =
                parse("--initial-cluster=a=http://127.0.0.1:1,a=http://127.0.0.1:2 --target-port-offset=10");

        assertThat(options.members().get(0).frontends())
                .containsExactly(URI.create("http://127.0.0.1:1"), URI.create("http://127.0.0.1:2"));
    }

    @Test
    void shouldDiscoverClusterWhenInitialClusterIsUnset() {
        RelayArguments.Plan plan = new Parser().parse(expand("$BESIDE"));

        assertThat(plan.derived()).isEmpty();
        assertThat(plan.lookup().discovery().uplinks()).containsOnlyKeys("a", "c");
        assertThat(plan.lookup().stateDir()).isEqualTo(Path.of("./b.rafthttp/relay"));
    }

    @Test
    void shouldUseTlsEverywhereWhenEveryUrlIsHttps() {
        RelayOptions options = parse(
                expand("$LAB $BESIDE").replace("http:", "https:") + " $MUTUAL --node-allow-unauthenticated-clients");

        assertThat(options.topology().scheme()).isEqualTo("https");
        assertThat(options.members()).extracting(RelayMember::nextHop).allMatch(options.topology()::allowsNextHop);
    }

    @Test
    void shouldUseTlsOnlyForDialingWhenListeningOnHttp() {
        assertThat(parse("$LAB $LOCAL $CA --uplinks=a=https://a:443,c=https://c:443 --peer-proxy-url=http://proxy:3128")
                        .topology())
                .returns("http", Topology::scheme)
                .returns(true, Topology::allowsEitherScheme)
                .returns(Optional.of(URI.create("http://proxy:3128")), Topology::forwardProxy);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        ``                                   | missing --targets: specify a running member as NAME=URL, or
        --targets=a=http://a:1 --follow-members=false | --follow-members=false requires --initial-cluster
        --targets=a=http://a:1 --member-ids=a=1 | --member-ids requires --initial-cluster
        --local=b --listen-uplink=http://a:1 --targets=a=http://a:2 \
            | --targets "a": only the local member b may be listed
        $LAB                                 | missing --targets entry for member a: add a=URL
        $LAB --targets=a=http://127.0.0.1:0  | port 0 is not allowed
        $ALONE --targets=q=http://a:1        | --targets "q": unknown member; --initial-cluster lists a, b, c
        $LAB --local=z                       | --local "z": unknown member
        $LAB --local=b                       | --local requires --listen-uplink
        $LAB $LOCAL --uplinks=a=http://a:1   | missing --uplinks entry for member c: add c=URL
        $LOCAL --uplinks=a=http://a:1,a=http://a:2 | --uplinks "a": only one URL per member is allowed
        $ALONE --uplinks=a=http://a:1        | --uplinks requires --local
        $ALONE --snapshot-rate=1MiB          | --snapshot-rate requires --local
        $ALONE --peer-compression=zstd       | --peer-compression requires --local
        $ALONE --peer-checksums=on           | --peer-checksums on requires --local
        $BESIDE --max-snapshot-dir-bytes=0 | a relay stores each snapshot before forwarding it
        $ALONE --member-ids=c=1234abcd       | --member-ids requires --cluster-id
        $ALONE --cluster-id=1 --member-ids=b=2d1b1a9e7e94b7cb | --member-ids "b=2d1b1a9e7e94b7cb": duplicate member ID
        $ALONE --forward-paths=nothing       | --forward-paths "nothing": expected
        $LAB --target-port-offset=0 \
            | --target-port-offset "0": offset must be a nonzero integer between -65534 and 65534
        $LAB --target-port-offset=ten        | --target-port-offset "ten": offset must be a nonzero integer
        $LAB --target-port-offset=54154      | target port for [http://127.0.0.1:11382] is outside the range 1 to 65535
        $LAB --target-port-offset=2 \
            | --target-port-offset "http://127.0.0.1:11382": points back to this process
        $ALONE --listen-node=http://127.0.0.1:11380 | address is already used by --listen-node
        $ALONE --targets=a=https://a:1       | --targets "https://a:1": https requires --peer-trusted-ca-file
        $LOCAL --uplinks=a=https://a:1 $CERT $CA | use https, or set --peer-allow-unauthenticated-clients
        --targets=a=https://a:1 $CERT $CA    | the peers use mutual TLS, but every user of this host could use the API
        $ALONE --listen-metrics-urls=http://127.0.0.1:11380 | address is already used by --listen-metrics-urls
        $ALONE --listen-metrics-urls=http://127.0.0.1:21380 | points back to this process
        $LAB $BESIDE $MUTUAL                 | --initial-cluster "http://127.0.0.1:11380": scheme must be https when
        --initial-cluster=a=https://127.0.0.1:1 --targets=a=https://a:2 | https requires --peer-cert-file
        --initial-cluster=a=https://127.0.0.1:1 --targets=a=http://a:2 $CERT $CA \
            | --targets "http://a:2": scheme must be https
        --local=b --listen-uplink=http://0.0.0.0:2480 --targets=b=http://127.0.0.9:2480 \
            | on http://0.0.0.0:2480 (--listen-uplink)
        """)
    void shouldReportNameAndCauseOfInvalidOption(String options, String expected) {
        assertThat(new Parser().error(expand(options))).contains(expected).hasLineCount(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost", "0.0.0.0", "[::ffff:127.0.0.1]"})
    void shouldRejectTargetWhenAddressMatchesFrontend(String host) {
        assertThat(new Parser().error(expand("$ALONE --targets=a=http://" + host + ":11381")))
                .isEqualTo("--targets \"http://" + host + ":11381\": points back to this process, which listens on"
                        + " http://127.0.0.1:11381 (--initial-cluster)");
    }
}
