package dev.rafthttp.kvstore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.microraft.MicroRaftCallback;
import dev.rafthttp.sidecarclient.fixture.ScriptedSidecar;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MainTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final StopSignal stop = new StopSignal();

    @ParameterizedTest
    @CsvSource({
        "--members, 2, between 3 and 9",
        "--members, three, int",
        "--seconds, 0, between 1 and 3600",
        "--writers, 5000, between 1 and 4096",
        "--seed, x, long",
    })
    void shouldPrintOneLineErrorWhenOptionIsInvalid(String option, String value, String expected) {
        int status = run(Map.of(), option, value);

        assertThat(status).isEqualTo(2);
        assertThat(text(err)).contains(option, value, expected).hasLineCount(1);
        assertThat(text(out)).isEmpty();
    }

    @Test
    void shouldUseEnvironmentWhenOptionIsOmitted() {
        int status = run(Map.of("RAFTHTTP_MEMBERS", "99"));

        assertThat(status).isEqualTo(2);
        assertThat(text(err)).contains("invalid --members 99");
    }

    @Test
    void shouldPreferCommandLineOverEnvironment() {
        stop.raise();

        int status = run(Map.of("RAFTHTTP_MEMBERS", "99", "RAFTHTTP_KEEP", "true"), "--members", "5");

        assertThat(status).isZero();
        assertThat(text(out)).contains("member 5 at").contains("member 5 serves keys at");
    }

    @Test
    void shouldListAllOptionsInHelp() {
        int status = run(Map.of(), "--help");

        assertThat(status).isZero();
        assertThat(text(out)).contains("--members", "--seconds", "--writers", "--keep", "--seed");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        RAFTHTTP_NAME            | c                         | --name c is not listed in --initial-cluster (members: [a, b])
        RAFTHTTP_INITIAL_CLUSTER | a=http://h:1,b            | invalid --initial-cluster entry b: expected NAME=URL
        RAFTHTTP_INITIAL_CLUSTER | a=http://h:1,b=h:2        | h:2
        RAFTHTTP_INITIAL_CLUSTER | a=http://h:1,b=http://h:1 | duplicate peer URLs
        RAFTHTTP_KV_URLS         | a=http://h:3              | --kv-urls and --initial-cluster list different members: [a] and [a, b]
        RAFTHTTP_LISTEN_KV       | nowhere                   | invalid --listen-kv nowhere: expected http://HOST:PORT
        """)
    void shouldPrintErrorWhenNodeOptionIsInvalid(String variable, String value, String expected) {
        Map<String, String> environment = new HashMap<>(Map.of(
                "RAFTHTTP_NAME", "a",
                "RAFTHTTP_INITIAL_CLUSTER", "a=http://h:1,b=http://h:2",
                "RAFTHTTP_KV_URLS", "a=http://h:3,b=http://h:4"));
        environment.put(variable, value);

        int status = Main.run(
                new String[] {"node"},
                environment,
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                stop);

        assertThat(status).isEqualTo(2);
        assertThat(text(err)).startsWith("kvstore node: ").contains(expected).hasLineCount(1);
    }

    @Test
    void shouldExitCleanlyWhenNodeIsStopped(@TempDir Path directory) {
        stop.raise();

        assertThat(node(directory, "http://127.0.0.1:1")).isZero();

        assertThat(directory.resolve("data/raft.db")).exists();
    }

    @Test
    void shouldFailWhenSidecarBelongsToAnotherMember(@TempDir Path directory) {
        String address = FreeUrls.next().toString();
        try (ScriptedSidecar sidecar = new ScriptedSidecar(URI.create(address))) {
            assertThat(node(directory, address)).isEqualTo(1);

            assertThat(text(err)).contains("kvstore node: the sidecar at " + address + " belongs to member a");
            assertThat(sidecar.posts).hasValue(0);
        }
    }

    @Test
    void shouldFailBeforeContactingSidecarWhenPortIsInUse(@TempDir Path directory) throws IOException {
        String address = FreeUrls.next().toString();
        try (ScriptedSidecar sidecar = new ScriptedSidecar(URI.create(address));
                ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String kv = "http://127.0.0.1:" + taken.getLocalPort();

            assertThat(node(directory, address, kv)).isEqualTo(1);

            assertThat(text(err))
                    .isEqualTo("kvstore node: cannot listen for client requests on " + kv + ": Address already in use"
                            + System.lineSeparator());
            assertThat(sidecar.statusRequests).hasValue(0);
        }
    }

    @Test
    void shouldExitWithStatus3WhenMemberIsRemoved(@TempDir Path directory) {
        String address = FreeUrls.next().toString();
        // The sidecar must have the member ID that node() derives for its single-member cluster.
        MemberId member = ClusterIdentity.memberId(List.of(URI.create("http://127.0.0.1:2380")), "etcd-cluster");
        try (LogLines log = LogLines.of(MicroRaftCallback.class);
                ScriptedSidecar sidecar =
                        new ScriptedSidecar(URI.create(address), member, ClusterIdentity.clusterId(List.of(member)))) {
            sidecar.setInitialEvents("event: member-removed\ndata: {\"member\":\"" + member
                    + "\",\"reportedBy\":\"b\",\"reason\":\"decommissioned\"}\n\n");

            assertThat(node(directory, address)).isEqualTo(3);

            assertThat(text(err))
                    .contains("kvstore node: member " + member + " was removed from its cluster: decommissioned");
            assertThat(log.texts())
                    .containsExactly("member " + member + " was removed from the cluster: decommissioned; stopping");
            assertThat(log.all())
                    .allSatisfy(line -> assertThat(line.getThrowableProxy()).isNull());
        }
    }

    private int node(Path directory, String sidecar) {
        return node(directory, sidecar, FreeUrls.next().toString());
    }

    private int node(Path directory, String sidecar, String kv) {
        return Main.run(
                new String[] {
                    "node",
                    "--name=a",
                    "--initial-cluster=a=http://127.0.0.1:2380",
                    "--node=" + sidecar,
                    "--data-dir=" + directory.resolve("data"),
                    "--listen-kv=" + kv,
                    "--kv-urls=a=http://127.0.0.1:8080"
                },
                Map.of(),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                stop);
    }

    private int run(Map<String, String> environment, String... args) {
        return Main.run(
                Stream.concat(Stream.of("demo"), Stream.of(args)).toArray(String[]::new),
                environment,
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                stop);
    }

    private static String text(ByteArrayOutputStream bytes) {
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
