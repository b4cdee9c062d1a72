package dev.rafthttp.cli.sidecar;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.options.Probe;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.tls.PeerTls;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Tests parsing and validation of the sidecar options. */
class SidecarArgumentsTest {
    private static final String LAB = "--name=a --initial-cluster-token=lab"
            + " --initial-cluster=a=http://127.0.0.1:11380,b=http://127.0.0.1:11381,c=http://127.0.0.1:11382 ";
    private static final String LAB_TLS = LAB.replace("http:", "https:");

    @TempDir
    private Path directory;

    private PeerTls files;

    @Command(name = "probe")
    private static final class Parser extends Probe<SidecarOptions> {
        @Mixin
        private final SidecarArguments arguments = new SidecarArguments();

        @Override
        protected SidecarOptions evaluate() {
            return arguments.options(new ListenAddresses());
        }
    }

    @BeforeEach
    void createCredentials() throws IOException {
        Files.writeString(directory.resolve("token"), "secret");
        files = new TestCa("ca").mutual(directory, "a", "127.0.0.1");
    }

    /** Expands the placeholders for common options. */
    private String expand(String text) {
        return text.replace("$LAB_TLS", LAB_TLS)
                .replace("$LAB", LAB)
                .replace("$TOKEN", "--node-token-file=$DIR/token")
                .replace("$OPEN_API", "--node-allow-unauthenticated-clients")
                .replace("$MUTUAL", "$CERT $CA --peer-client-cert-auth")
                .replace("$CERT", "--peer-cert-file=" + certFile(files) + " --peer-key-file=" + keyFile(files))
                .replace(
                        "$CA", "--peer-trusted-ca-file=" + files.trustedCaFile().orElseThrow())
                .replace("$DIR/", directory + File.separator)
                .replace("$DIR", directory.toString());
    }

    private SidecarOptions parse(String options) {
        return new Parser().parse(expand(options));
    }

    private String error(String options) {
        return new Parser().error(expand(options));
    }

    @Test
    void shouldRejectPeersWhenTheyExceedTheLimit() {
        String options = IntStream.rangeClosed(1, 257)
                .mapToObj(id -> " --peer=" + Integer.toHexString(id) + "=http://127.0.0.1:" + (20_000 + id))
                .collect(Collectors.joining("", "--member-id=1 --cluster-id=1", ""));

        assertThat(parse(options).cluster().peers()).hasSize(256);
        assertThat(error(options + " --peer=fff=http://127.0.0.1:1"))
                .contains("--peer \"http://127.0.0.1:1\": too many peers: 257 (limit 256)");
    }

    @Test
    void shouldDeriveEtcdCompatibleIdsFromInitialCluster() {
        SidecarOptions.Cluster cluster = parse("$LAB").cluster();

        assertThat(cluster.self().id()).hasToString("2d1b1a9e7e94b7cb");
        assertThat(cluster.id()).hasToString("fa382b6b47c3c31");
        assertThat(cluster.peers())
                .extracting(peer -> peer.id().toString())
                .containsExactly("2d6ad8dfaeaf7635", "bf6e0f83ce820b52");
        assertThat(cluster.self().listen()).containsExactly(URI.create("http://127.0.0.1:11380"));
    }

    @Test
    void shouldDeriveIdsAndDisplayNamesFromServerIds() {
        String options = "--server-id=node-1 --cluster-id=1 --peer=node-1=http://127.0.0.1:1,b=http://127.0.0.1:2";

        SidecarOptions.Cluster cluster = parse(options).cluster();

        assertThat(cluster.self().id()).hasToString("35971be6e9bb024a");
        assertThat(cluster.peers()).extracting(peer -> peer.id().toString()).containsExactly("b");
        assertThat(cluster.names()).containsEntry(cluster.self().id(), "node-1");
        assertThat(error(options + " --member-id=1")).contains("--member-id cannot be combined with --server-id");
        assertThat(error(options.replace("id=node-1", "id=node-9"))).contains("[node-1, b]", "--peer node-9=URL");
    }

    @Test
    void shouldUseExplicitIds() {
        SidecarOptions options = parse("--member-id=1 --cluster-id=cafe --peer-dialect=etcd"
                + " --peer=1=http://127.0.0.1:1 --peer=2=http://127.0.0.1:2,http://127.0.0.1:3");

        assertThat(options.cluster().peers())
                .containsExactly(new NodePeer(
                        MemberId.parse("2"),
                        List.of(URI.create("http://127.0.0.1:2"), URI.create("http://127.0.0.1:3")),
                        Dialect.ETCD));
    }

    @Test
    void shouldAdvertiseListenUrlsWhenMemberIsNotListedAsPeer() {
        SidecarOptions options = parse("--member-id=1 --cluster-id=1 --listen-peer-urls=http://127.0.0.1:1");

        assertThat(options.cluster().self().advertised()).containsExactly(URI.create("http://127.0.0.1:1"));
    }

    @Test
    void shouldDeriveDefaultSnapshotDirectoryFromMemberId() {
        assertThat(parse("$LAB").snapshotDir()).isEqualTo(Path.of("./2d1b1a9e7e94b7cb.rafthttp/snapshots"));
        assertThat(parse("$LAB").snapshotQuota()).isEqualTo(Storage.NO_QUOTA);
        SidecarOptions configured = parse("$LAB --snapshot-dir=a --max-snapshot-dir-bytes=2TiB");
        assertThat(configured.snapshotDir()).isEqualTo(Path.of("a"));
        assertThat(configured.snapshotQuota()).isEqualTo(2L << 40);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "A unix:/PATH address needs a POSIX path")
    void shouldEnforceSocketPathLengthLimit() throws IOException {
        Path longest = Files.createDirectory(
                directory.resolve("x".repeat(102 - directory.toString().length() - "//node.sock".length())));

        assertThat(parse("$LAB --listen-node=unix:" + longest + "/node.sock")
                        .api()
                        .listen()
                        .getPath())
                .hasSize(102);
        assertThat(error("$LAB --listen-node=unix:" + longest + "/node1.sock")).endsWith("of at most 102 bytes");
        assertThat(error("$LAB --listen-node=unix:/" + "\u00e9".repeat(60))).endsWith("of at most 102 bytes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"$LAB", "$LAB_TLS --listen-peer-urls=http://127.0.0.1:1"})
    void shouldNameBothRemediesWhenPlainListenerHasCertificateAndCa(String cluster) {
        assertThat(error(cluster + " $CERT $CA"))
                .contains("\"http://127.0.0.1:1", "use https", "set --peer-allow-unauthenticated-clients");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--peer-client-cert-auth=false", "--peer-allow-unauthenticated-clients=false"})
    void shouldNameBothRemediesWhenTlsListenerHasNoCa(String option) {
        assertThat(error("$LAB_TLS $CERT " + option))
                .contains("missing --peer-trusted-ca-file", "set --peer-allow-unauthenticated-clients");
    }

    @ParameterizedTest
    @ValueSource(strings = {"$CERT $CA", "$MUTUAL", "$MUTUAL $OPEN_API=false"})
    void shouldNameAllRemediesWhenPeersAreAuthenticatedButApiIsNot(String tls) {
        assertThat(error("$LAB_TLS " + tls))
                .startsWith("--listen-node \"http://127.0.0.1:2381\": the peers use mutual TLS")
                .contains("--node-token-file", "Unix socket", "--node-allow-unauthenticated-clients");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "$LAB_TLS $MUTUAL $OPEN_API",
                "$LAB_TLS $CERT --peer-allow-unauthenticated-clients",
                "$LAB_TLS $CERT --listen-peer-urls=http://127.0.0.1:1",
                "$LAB_TLS $CERT $CA --peer-allow-unauthenticated-clients",
                "$LAB_TLS $CERT $CA --peer-allow-unauthenticated-clients --listen-peer-urls=http://127.0.0.1:1",
                "$LAB $OPEN_API"
            })
    void shouldNotRequireTokenWhenWaivedOrPeersAreUnauthenticated(String options) {
        assertThat(parse(options).api().token()).isEmpty();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "A unix:/PATH address needs a POSIX path")
    void shouldAcceptMutualTlsWhenApiHasTokenOrSocket() {
        assertThat(parse("$LAB_TLS $MUTUAL $TOKEN").api().token()).isPresent();
        assertThat(parse("$LAB_TLS $MUTUAL --listen-node=unix:$DIR/n").api().listen())
                .hasScheme("unix");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "[::]", "192.0.2.1"})
    void shouldRequireHttpsOrWaiverWhenApiOfMutualTlsIsBeyondLoopback(String host) {
        String plain = " $TOKEN --listen-node=http://" + host + ":2381";
        String secure = plain.replace("http:", "https:") + " --node-cert-file=" + certFile(files) + " --node-key-file="
                + keyFile(files);

        assertThat(error("$LAB_TLS $MUTUAL" + plain)).contains(host, "use https", "set --node-allow-plaintext");
        assertThat(parse("$LAB_TLS $MUTUAL --node-allow-plaintext" + plain)
                        .api()
                        .tls())
                .isEmpty();
        assertThat(parse("$LAB_TLS $MUTUAL --listen-metrics-urls=http://0.0.0.0:1" + secure)
                        .api()
                        .tls())
                .isPresent();
        assertThat(parse("$LAB" + plain).api().tls()).isEmpty();
    }

    @Test
    void shouldServeMetricsPortOnlyWhenConfigured() {
        assertThat(parse("$LAB").api().metricsUrls()).isEmpty();
        assertThat(parse("$LAB --listen-metrics-urls=http://0.0.0.0:1,http://[::1]:2")
                        .api()
                        .metricsUrls())
                .containsExactly(URI.create("http://0.0.0.0:1"), URI.create("http://[::1]:2"));
    }

    @Test
    void shouldConfigureTlsForApi() {
        SidecarOptions options = parse("$LAB --listen-node=https://127.0.0.1:2381 --node-cert-file=" + certFile(files)
                + " --node-key-file=" + keyFile(files));

        assertThat(options.api().tls())
                .contains(PeerTls.builder()
                        .certificate(certFile(files), keyFile(files))
                        .build());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        ``                                      | missing member identity: specify --name and --initial-cluster, or
        --name=b                                | missing --initial-cluster
        --name=z --initial-cluster=a=http://a:1 | --name "z": unknown member; --initial-cluster lists a
        --initial-cluster=a=http://a:1,b=b:2 \
            | in "b=b:2", expected http(s)://HOST:PORT; the scheme must be http or https
        --initial-cluster=a=http://a:1,b        | in "b", expected NAME=URL
        --name=a --initial-cluster=a=http://a:1,b=http://a:1 | --initial-cluster "b=http://a:1": duplicate URL
        $LAB --member-id=1                      | --name cannot be combined with --member-id, --cluster-id or --peer
        --member-id=1 --peer=1=http://a:1       | missing --cluster-id
        --peer=2                                | --peer "2": expected ID=URL
        --member-id=x                           | --member-id "x": expected 1 to 16 hexadecimal digits
        --member-id=0 \
            | --member-id "0": expected 1 to 16 hexadecimal digits, such as 8e9e05c52164694d; a member ID cannot be 0
        --peer=a=http://127.0.0.1 \
            | --peer "a=http://127.0.0.1": expected http(s)://HOST:PORT; missing port
        --member-id=a --cluster-id=1 --peer=z=http://a:1 | --peer "z": expected 1 to 16 hexadecimal digits
        --member-id=3 --cluster-id=1 --peer=1=http://a:1 --peer=2=http://a:2 \
            | --member-id "3": does not match any of the --peer IDs [1, 2]
        --member-id=b --cluster-id=1 --peer=0B=http://a:1 --peer=b=http://a:2 | --peer "b": duplicate of ID 0B
        $LAB --peer-dialect=pull                | --peer-dialect "pull": expected one of
        $LAB --server-version=3.6               | --server-version "3.6": expected MAJOR.MINOR.PATCH
        $LAB --server-version=2.3.0 \
            | --server-version: the server version is 2.3.0, but must be at least 3.0.0
        $LAB --listen-peer-urls=http://127.0.0.1:2381 | address is already used by --listen-node
        $LAB --listen-node=http://192.0.2.1:2381 | a non-loopback address requires --node-token-file
        $LAB --listen-node=unix:$DIR/absent/n   | the socket directory must exist
        $LAB --node-socket-mode=0666            | --node-socket-mode requires a unix --listen-node
        $LAB --listen-node=unix:$DIR/n --node-socket-mode=438 | an octal mode from 0600 to 0777
        $LAB --listen-node=https://127.0.0.1:1  | an https --listen-node requires --node-cert-file
        $LAB --node-cert-file=a --node-key-file=b | --node-cert-file requires an https --listen-node
        $LAB --node-cert-file=a --node-key-file=b --listen-node=https://127.0.0.1:1 \
            | --node-cert-file: certificate file a does not exist
        $LAB --listen-node=http://192.0.2.1:2381 $OPEN_API | $OPEN_API requires a loopback --listen-node
        $LAB --listen-node=unix:$DIR/n $OPEN_API | $OPEN_API requires a loopback --listen-node
        $LAB $TOKEN $OPEN_API                   | $OPEN_API cannot be combined with --node-token-file
        $LAB --listen-metrics-urls=https://127.0.0.1:1 | --listen-metrics-urls "https://127.0.0.1:1": scheme must be http
        $LAB --listen-metrics-urls=127.0.0.1:1  | --listen-metrics-urls "127.0.0.1:1": expected http
        $LAB --listen-metrics-urls=http://127.0.0.1:2381 | address is already used by --listen-node
        $LAB --listen-metrics-urls=http://127.0.0.1:11380 | address is already used by --listen-metrics-urls
        $LAB --node-token-file=$DIR/absent      | --node-token-file "$DIR/absent": no such file
        $LAB --peer-unreachable-timeout=soon    | --peer-unreachable-timeout "soon": expected a duration such as
        $LAB --peer-unreachable-timeout=1ms \
            | --peer-unreachable-timeout: the unreachable timeout is 0.001s, but must be between 0.1s and
        $LAB --shutdown-grace=0 \
            | --shutdown-grace: the close timeout is 0s, but must be between 0.001s and
        $LAB --max-message-bytes=1MB            | --max-message-bytes "1MB": expected an integer with an optional unit
        $LAB --max-message-bytes=1TiB \
            | --max-message-bytes: message size limit of 1099511627776 bytes exceeds the
        $LAB --max-message-bytes=999999999999GiB   | --max-message-bytes "999999999999GiB": size exceeds the maximum
        $LAB --snapshot-rate=31KiB              | --snapshot-rate: snapshot rate must be 0 (unlimited) or at least 32768
        $LAB --peer-proxy-url=https://proxy:1   | --peer-proxy-url: forward proxy "https://proxy:1" is not of the form
        $LAB --peer-checksums=on --peer-dialect=etcd | --peer-checksums on cannot be combined with --peer-dialect etcd
        $LAB --peer-client-cert-auth=yes        | --peer-client-cert-auth
        $LAB --peer-cert-file=a.pem             | --peer-cert-file requires --peer-key-file
        $LAB_TLS \
            | --initial-cluster "https://127.0.0.1:11380": https requires --peer-cert-file
        $LAB $CERT \
            | --initial-cluster "http://127.0.0.1:11380": scheme must be https when --peer-cert-file
        $LAB_TLS $MUTUAL --listen-peer-urls=http://127.0.0.1:1 \
            | scheme must be https when --peer-client-cert-auth is set
        $LAB_TLS $CERT --listen-peer-urls=https://127.0.0.1:1,http://127.0.0.1:2 \
            | "http://127.0.0.1:2": scheme must be https
        $LAB_TLS --peer-client-cert-auth        | --peer-client-cert-auth requires --peer-cert-file
        $LAB_TLS $CERT --peer-client-cert-auth  | --peer-client-cert-auth requires --peer-trusted-ca-file
        $LAB_TLS $CERT --peer-cert-allowed-cn=a | --peer-cert-allowed-cn requires --peer-trusted-ca-file
        $LAB_TLS $CERT $CA --peer-client-cert-auth=false | or set --peer-allow-unauthenticated-clients
        $LAB_TLS $MUTUAL --peer-allow-unauthenticated-clients | cannot be combined with --peer-client-cert-auth
        $LAB_TLS $CERT $CA --peer-allow-unauthenticated-clients --peer-crl-file=a \
            | --peer-crl-file cannot be combined with --peer-allow-unauthenticated-clients
        $LAB_TLS $CA --listen-peer-urls=http://127.0.0.1:1 --peer-cert-allowed-cn=a \
            | --peer-cert-allowed-cn requires an https listener
        $LAB_TLS $CERT --peer-client-cert-file=a | --peer-client-cert-file requires --peer-client-key-file
        $LAB_TLS $CERT --peer-client-key-file=a | --peer-client-key-file requires --peer-client-cert-file
        $LAB_TLS $CERT $CA --peer-client-cert-file=a --peer-client-key-file=b \
            | --peer-client-cert-file: client certificate file a does not exist
        $LAB_TLS $CERT --peer-crl-file=a        | --peer-crl-file requires --peer-trusted-ca-file
        $LAB_TLS $CERT --peer-cert-member-name={id} | --peer-cert-member-name requires --peer-trusted-ca-file
        $LAB_TLS $MUTUAL --peer-cert-allowed-cn=a,,b \
            | --peer-cert-allowed-cn: allowed CNs and host names must not be empty
        $LAB_TLS $MUTUAL --peer-cert-allowed-cn=, | --peer-cert-allowed-cn
        $LAB_TLS $MUTUAL --peer-cert-allowed-cn=a --peer-cert-allowed-hostname=b \
            | cannot be combined with --peer-cert-allowed-cn
        $LAB_TLS $MUTUAL --peer-cert-member-name=CN=etcd \
            | --peer-cert-member-name: the name "CN=etcd" would match every member
        $LAB_TLS $MUTUAL --peer-cert-member-name={name},any | --peer-cert-member-name: the name "any"
        $LAB_TLS $MUTUAL --peer-tls-min-version=TLSv1.3 | --peer-tls-min-version "TLSv1.3": expected TLS1.2 or TLS1.3
        $LAB_TLS $MUTUAL --peer-crl-file=$DIR/absent | --peer-crl-file: CRL file $DIR/absent does not exist
        $LAB_TLS $CERT --peer-trusted-ca-file=$DIR/absent \
            | --peer-trusted-ca-file: trusted CA file $DIR/absent does not exist
        """)
    void shouldReportNameAndCauseOfInvalidOption(String options, String expected) {
        assumeFalse(
                OS.WINDOWS.isCurrentOs() && options.contains("unix:$DIR"), "A unix:/PATH address needs a POSIX path");

        assertThat(error(options)).contains(expand(expected)).hasLineCount(1);
    }

    @Test
    void shouldReportKeyOptionWhenKeyDoesNotMatchCertificate() {
        Path otherKey = keyFile(new TestCa("ca").mutual(directory, "other", "127.0.0.1"));

        assertThat(error("$LAB_TLS $CA --peer-cert-file=" + certFile(files) + " --peer-key-file=" + otherKey))
                .startsWith("--peer-key-file: key file " + otherKey + " does not match the certificate");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--peer-proxy-url=https://user:hunter2@proxy:3128",
                "--peer-proxy-url=user:hunter2@proxy:3128",
                "--peer-proxy-url=http://user:hunter2@proxy",
                "--peer-proxy-url=http://user:1/hunter2@proxy:3128",
                "--peer-proxy-url=http://user:hunter2#@proxy:3128",
                "--peer-proxy-url=http://user:hunter2^@proxy:3128",
                "--peer-proxy=http://user:hunter2@proxy:3128",
                "http://user:hunter2@proxy:3128",
                "--listen-node=http://user:a@b/hunter2@node:1/",
                "--listen-node=http://user:hunter2@127.0.0.1:1",
                "--listen-peer-urls=http://127.0.0.1:1,http://user:hunter2@127.0.0.1:2",
                "--peer=1=http://user:a,hunter2@a:1",
                "--peer=1=http://user:hunter2,b@a:1",
                "--shutdown-grace --peer-proxy-url=http://user:hunter2@proxy:3128",
                "--max-message-bytes=http://user:hunter2@proxy:3128"
            })
    void shouldRedactPasswordsInErrors(String option) {
        assertThat(error("$LAB " + option)).doesNotContain("hunter2");
    }
}
