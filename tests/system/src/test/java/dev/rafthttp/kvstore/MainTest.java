package dev.rafthttp.kvstore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.OsErrors;
import dev.rafthttp.testkit.SocketServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MainTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final StopSignal stop = new StopSignal();
    private final AtomicInteger sessions = new AtomicInteger();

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
    void shouldNameWrapperScriptWhenArgumentIsUnexpected() {
        int status = run(Map.of("KVSTORE_COMMAND_NAME", "rafthttp"), "now");

        assertThat(status).isEqualTo(2);
        assertThat(text(err).strip())
                .isEqualTo("rafthttp demo: unexpected argument \"now\" (see rafthttp demo --help)");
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
        assertThat(text(out)).contains("5 members").contains("member 5 serves keys at");
    }

    @Test
    void shouldListAllOptionsInHelp() {
        int status = run(Map.of(), "--help");

        assertThat(status).isZero();
        assertThat(text(out)).contains("--members", "--seconds", "--writers", "--keep", "--seed");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        RAFTHTTP_NAME            | c \
            | --name c is not listed in --initial-cluster (members: [a, b])
        RAFTHTTP_INITIAL_CLUSTER | a=http://h:1,b            | invalid --initial-cluster entry b: expected NAME=URL
        RAFTHTTP_INITIAL_CLUSTER | a=http://h:1,b=h:2        | h:2
        RAFTHTTP_INITIAL_CLUSTER | a=http://h:1,b=http://h:1 | duplicate peer URLs
        RAFTHTTP_KV_URLS         | a=http://h:3 \
            | --kv-urls and --initial-cluster list different members: [a] and [a, b]
        RAFTHTTP_LISTEN_KV       | nowhere                   | invalid --listen-kv nowhere: expected http://HOST:PORT
        RAFTHTTP_DATA_DIR        | ''                        | the path is empty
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

        assertThat(node(directory, ClosedPort.URL.toString())).isZero();

        assertThat(directory.resolve("data/store")).exists();
    }

    @Test
    @ExpectedErrors("rejected member")
    void shouldFailWhenSidecarBelongsToAnotherMember(@TempDir Path directory) {
        try (SocketServer sidecar = rejectingSidecar(Goodbye.Reason.REASON_WRONG_MEMBER, "belongs to member a")) {
            assertThat(node(directory, sidecar.url().toString())).isEqualTo(1);

            assertThat(text(err)).contains("kvstore node: belongs to member a; --name");
        }
    }

    @Test
    void shouldFailBeforeContactingSidecarWhenPortIsInUse(@TempDir Path directory) throws IOException {
        try (SocketServer sidecar = rejectingSidecar(Goodbye.Reason.REASON_WRONG_MEMBER, "");
                ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String kv = "http://127.0.0.1:" + taken.getLocalPort();

            assertThat(node(directory, sidecar.url().toString(), kv)).isEqualTo(1);

            assertThat(text(err))
                    .isEqualTo("kvstore node: cannot listen for client requests on " + kv + ": "
                            + OsErrors.addressInUse() + System.lineSeparator());
            assertThat(sessions).hasValue(0);
        }
    }

    @Test
    @ExpectedErrors({"rejected member", "was removed from the cluster"})
    void shouldExitWithStatus3WhenMemberIsRemoved(@TempDir Path directory) {
        try (LogLines log = LogLines.named("dev.rafthttp.microraft");
                SocketServer sidecar = rejectingSidecar(Goodbye.Reason.REASON_REMOVED, "decommissioned")) {
            assertThat(node(directory, sidecar.url().toString())).isEqualTo(3);

            assertThat(text(err)).contains("kvstore node: decommissioned");
            assertThat(log.texts()).singleElement().asString().endsWith("decommissioned; stopping");
            assertThat(log.all())
                    .allSatisfy(line -> assertThat(line.getThrowableProxy()).isNull());
        }
    }

    private SocketServer rejectingSidecar(Goodbye.Reason reason, String detail) {
        SocketServer sidecar = SocketServer.bind(0);
        sidecar.start(socket -> {
            sessions.incrementAndGet();
            socket.getOutputStream().write("HTTP/1.1 101 \r\n\r\n".getBytes(StandardCharsets.UTF_8));
            ToNode.newBuilder()
                    .setGoodbye(Goodbye.newBuilder().setReason(reason).setDetail(detail))
                    .build()
                    .writeDelimitedTo(socket.getOutputStream());
        });
        return sidecar;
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
