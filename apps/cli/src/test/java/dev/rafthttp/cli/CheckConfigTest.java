package dev.rafthttp.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that {@code --check-config} predicts a start, and disturbs no running process. */
class CheckConfigTest {
    private static final String SIDECAR = "sidecar --name=a --initial-cluster=a=http://$PEER ";
    private static final String RELAY = "relay --initial-cluster=a=http://$PEER --targets=a=http://127.0.0.1:1 ";
    private static final String DISCOVERING_RELAY = "relay --targets=a=http://127.0.0.1:1 ";
    private static final String TLS = " --peer-cert-file=$DIR/a.pem --peer-key-file=$DIR/a.key ";
    private static final String MUTUAL_TLS =
            TLS + "--peer-trusted-ca-file=$DIR/ca.pem --node-allow-unauthenticated-clients";
    private static final String TLS_SIDECAR =
            "sidecar --name=a --initial-cluster=a=https://$PEER --snapshot-dir=$DIR/new";

    private static final String TLS_RELAY =
            "relay --initial-cluster=a=https://$PEER --targets=a=https://127.0.0.1:1 --state-dir=$DIR/new";
    private static final String API_TLS = "--node-cert-file=$DIR/a.pem --node-key-file=$DIR/a.key";

    private String api = FreeUrls.next().toString();
    private String peer = FreeUrls.next().getAuthority();

    @TempDir
    private Path directory;

    private record Result(int status, String out, String err) {}

    /** Runs a command, which is stopped as soon as it starts. */
    private Result run(String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        String[] args = Stream.of((command + " --listen-node=" + api).split(" +", -1))
                .map(word -> word.replace("$DIR", directory.toString()).replace("$PEER", peer))
                .toArray(String[]::new);
        int status = Main.run(
                args,
                Map.of(),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8),
                new CountDownLatch(0));
        return new Result(status, out.toString(UTF_8), err.toString(UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {SIDECAR, RELAY + "--state-dir=$DIR/new", DISCOVERING_RELAY + "--state-dir=$DIR/new"})
    void shouldPassAndChangeNothingWhenPortAndDirectoryAreInUse(String command) throws IOException {
        try (ServerSocket used = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Directories running = new Directories("the old process")) {
            peer = "127.0.0.1:" + used.getLocalPort();
            running.lock(Directories.SNAPSHOT_DIR, directory);
            Files.createFile(directory.resolve("upload-1.tmp"));
            List<String> before = files();

            Result result = run(command + " --snapshot-dir=$DIR --check-config");

            assertThat(result.status()).as(result.err()).isZero();
            assertThat(result.out()).contains("is valid", "Not tested", api);
            assertThat(files()).isEqualTo(before);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                SIDECAR + "--no-such-option",
                SIDECAR + "--snapshot-dir=$DIR/a.key/snapshots",
                SIDECAR + "--node-token-file=$DIR/missing",
                TLS_SIDECAR + TLS,
                TLS_SIDECAR + MUTUAL_TLS + " --peer-crl-file=$DIR/a.key",
                RELAY + "--state-dir=$DIR/a.key",
                RELAY + "--state-dir=$DIR",
                DISCOVERING_RELAY + "--state-dir=$DIR",
            })
    void shouldFailLikeStart(String command) throws IOException {
        writeTlsFiles();
        Files.writeString(directory.resolve("cluster.json"), "{");

        Result check = run(command + " --check-config");
        Result start = run(command);

        assertThat(check.status()).as(check.err()).isNotZero().isEqualTo(start.status());
        assertThat(check.out()).isEmpty();
        assertThat(check.err()).startsWith(start.err().substring(0, 35));
    }

    @Test
    void shouldRejectOptionInConfigFile() throws IOException {
        Files.writeString(directory.resolve("a.yaml"), "check-config: true\n");

        Result result = run(SIDECAR + "--config-file=$DIR/a.yaml");

        assertThat(result.status()).isEqualTo(2);
        assertThat(result.err()).contains("check-config");
    }

    private List<String> files() throws IOException {
        try (Stream<Path> tree = Files.walk(directory)) {
            return tree.map(file -> file + " " + file.toFile().lastModified())
                    .sorted()
                    .toList();
        }
    }

    private TestCa writeTlsFiles() throws IOException {
        TestCa ca = new TestCa("CA");
        Files.writeString(directory.resolve("ca.pem"), ca.pem());
        ca.issue("a", "127.0.0.1").write(directory.resolve("a.pem"), directory.resolve("a.key"));
        return ca;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                TLS_SIDECAR + MUTUAL_TLS,
                TLS_RELAY + MUTUAL_TLS,
                "relay --targets=a=https://127.0.0.1:1 --state-dir=$DIR/new" + MUTUAL_TLS,
                SIDECAR + API_TLS,
                DISCOVERING_RELAY + API_TLS
            })
    void shouldFailOnlyWhenCertificateHasExpired(String command) throws IOException {
        TestCa ca = writeTlsFiles();
        api = command.contains(API_TLS) ? api.replace("http:", "https:") : api;
        Result valid = run(command + " --check-config");
        ca.issueExpired("a", "127.0.0.1").write(directory.resolve("a.pem"), directory.resolve("a.key"));

        Result expired = run(command + " --check-config");

        assertThat(valid.status()).as(valid.err()).isZero();
        assertThat(valid.out()).doesNotContain("Warning");
        assertThat(expired.status()).isEqualTo(2);
        assertThat(expired.err()).contains("a.pem expired at");
    }

    @ParameterizedTest
    @ValueSource(strings = {TLS_SIDECAR + MUTUAL_TLS + " --check-config", TLS_RELAY + MUTUAL_TLS + " --check-config"})
    void shouldWarnWhenPeersWithSameSettingsWouldRejectCertificate(String command) throws IOException {
        TestCa ca = writeTlsFiles();
        String next = new TestCa("next").pem();

        assertThat(run(command + " --peer-cert-allowed-hostname=raft.example").out())
                .contains("Warning: ", "none of the allowed peer names");
        assertThat(run(command + " --peer-cert-allowed-hostname=a;b,127.0.0.1").err())
                .contains("U+003B SEMICOLON");
        Files.writeString(directory.resolve("ca.pem"), next);
        assertThat(run(command).out()).contains("Warning: ", "was not issued by a CA");
        Files.writeString(directory.resolve("ca.pem"), next + ca.pem());
        assertThat(run(command).out()).contains("is valid").doesNotContain("Warning");
    }

    @ParameterizedTest
    @ValueSource(strings = {SIDECAR, RELAY})
    void shouldPrintIds(String command) {
        MemberId member = ClusterIdentity.memberId(List.of(URI.create("http://" + peer)), "etcd-cluster");

        assertThat(run(command + "--check-config").out())
                .contains("Cluster ID: " + ClusterIdentity.clusterId(List.of(member)), ": " + member);
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot-rate: %s", "snapshot-dir: %s", "? %s", "peer-dialect: [%s]"})
    void shouldRejectHugeValueBriefly(String line) throws IOException {
        Files.writeString(directory.resolve("a.yaml"), line.formatted("a/".repeat(120_000)));

        Result result = run(SIDECAR + "--config-file=$DIR/a.yaml --check-config");

        assertThat(result.status()).isEqualTo(2);
        assertThat(result.err()).hasSizeLessThan(2100);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                SIDECAR + "--listen-peer-urls=http://0.0.0.0:1 | internal.http.PlainPortWarning | has no TLS",
                SIDECAR + "--initial-cluster-token=a\u00a0 | cli.options.ClusterOptions | U+00A0 NO-BREAK SPACE",
                SIDECAR + "--initial-cluster-token=“a” | cli.options.ClusterOptions | U+201C LEFT DOUBLE QUOTATION",
                "sidecar --name=a --initial-cluster=a=http://$PEER,b=http://192.0.2.1:1"
                        + " | internal.client.LoopbackCheck | listens only on loopback"
            })
    void shouldLogWarningsOfStart(String command, String source, String warning) {
        try (LogLines log = LogLines.named("dev.rafthttp." + source)) {
            assertThat(run(command + " --check-config").status()).isZero();

            assertThat(log.warnings()).singleElement().asString().contains(warning);
        }
    }
}
