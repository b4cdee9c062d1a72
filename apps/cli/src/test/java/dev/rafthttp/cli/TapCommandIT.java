package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.cli.attach.AttachCommand;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.testkit.FreeUrls;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code tap} and {@code status} against a sidecar that listens on a Unix socket and requires a token. */
class TapCommandIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final URI PEER = URI.create("http://127.0.0.1:9");

    private final URI localUrl = FreeUrls.next();
    private final String message = "{\"type\":\"MsgHeartbeat\",\"from\":\"%s\",\"to\":\"%s\",\"term\":\"7\"}"
            .formatted(id(localUrl), id(PEER));
    private final List<CountDownLatch> stops = new ArrayList<>();
    private final List<CompletableFuture<Integer>> commands = new ArrayList<>();

    @TempDir
    private Path directory;

    private Path socket;
    private Path token;
    private CountDownLatch sidecarStop;

    private record Running(CompletableFuture<Integer> status, ByteArrayOutputStream out, ByteArrayOutputStream err) {
        String text() {
            return out.toString(StandardCharsets.UTF_8);
        }

        String errors() {
            return err.toString(StandardCharsets.UTF_8);
        }
    }

    private Running run(CountDownLatch stop, String... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        CompletableFuture<Integer> status =
                CompletableFuture.supplyAsync(() -> Main.run(args, Map.of(), print(out), print(err), stop), task -> {
                    Thread thread = new Thread(task, args[0]);
                    thread.setDaemon(true);
                    thread.start();
                });
        stops.add(stop);
        commands.add(status);
        return new Running(status, out, err);
    }

    private static String id(URI url) {
        return Long.toUnsignedString(
                ClusterIdentity.memberId(List.of(url), "etcd-cluster").value());
    }

    private static PrintStream print(ByteArrayOutputStream bytes) {
        return new PrintStream(bytes, true, StandardCharsets.UTF_8);
    }

    @BeforeEach
    void startSidecar() throws IOException {
        socket = directory.resolve("node.sock");
        token = Files.writeString(directory.resolve("token"), "secret");
        sidecarStop = new CountDownLatch(1);
        run(
                sidecarStop,
                "sidecar",
                "--name=a",
                "--initial-cluster=a=" + localUrl + ",b=" + PEER,
                "--listen-node=unix:" + socket,
                "--node-token-file=" + token,
                "--snapshot-dir=" + directory.resolve("snapshots"),
                "--shutdown-grace=100ms",
                "--log-level=error");
        await().atMost(TIMEOUT).until(() -> Files.exists(socket));
    }

    @AfterEach
    void stopAll() throws Exception {
        stops.forEach(CountDownLatch::countDown);
        for (CompletableFuture<Integer> command : commands) {
            command.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    private Running tap(CountDownLatch stop, String... extraArgs) {
        List<String> args = new ArrayList<>(
                List.of("tap", "--node=unix:" + socket, "--node-token-file=" + token, "--log-level=error"));
        args.addAll(List.of(extraArgs));
        return run(stop, args.toArray(String[]::new));
    }

    /** Attaches a node that sends one message and exits. */
    private void send() {
        PrintStream ignored = print(new ByteArrayOutputStream());
        AttachCommand attach = new AttachCommand(
                new ByteArrayInputStream(message.getBytes(StandardCharsets.UTF_8)),
                ignored,
                System.err,
                new CountDownLatch(1));
        String[] args = {"attach", "--node=unix:" + socket, "--node-token-file=" + token, "--log-level=error"};
        assertThat(Commands.run(args, Map.of(), ignored, System.err, List.of(attach)))
                .isZero();
    }

    @Test
    void shouldPrintMessagesUntilStopped() throws Exception {
        CountDownLatch stop = new CountDownLatch(1);
        Running tap = tap(stop, "--type=MsgHeartbeat", "--to=b");

        // Keep sending messages, because the tap misses any that are sent before it attaches.
        await().atMost(TIMEOUT).until(() -> {
            send();
            return !tap.text().isEmpty();
        });

        assertThat(tap.text().lines().findFirst().orElseThrow())
                .containsPattern("^20.* a → b +MsgHeartbeat +term 7 +index 0 ");
        stop.countDown();
        assertThat(tap.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isZero();
        assertThat(tap.errors()).isEmpty();
    }

    @Test
    void shouldWriteTraceReadableByCheckCommand() throws Exception {
        CountDownLatch stop = new CountDownLatch(1);
        Path trace = directory.resolve("trace.jsonl");
        Running tap = tap(stop, "--output=" + trace);
        await().atMost(TIMEOUT).until(() -> Files.exists(trace));

        send();
        await().atMost(TIMEOUT).until(() -> Files.readString(trace).endsWith("\n"));
        stop.countDown();
        assertThat(tap.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isZero();

        assertThat(Files.getPosixFilePermissions(trace)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        Running check = run(stop, "check", trace.toString());
        assertThat(check.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isZero();
        assertThat(check.text()).startsWith("messages checked: 1,");
    }

    @Test
    void shouldListMemberNamesWhenFilterNameIsUnknown() throws Exception {
        Running tap = tap(new CountDownLatch(1), "--from=xyz");

        assertThat(tap.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(2);
        assertThat(tap.errors()).contains("--from \"xyz\": expected one of a, b, or a hexadecimal ID");
    }

    @Test
    void shouldSuggestNodeOptionWhenConnectionIsRefused() throws Exception {
        Running status = run(new CountDownLatch(1), "status", "--node=" + FreeUrls.next(), "--log-level=error");

        assertThat(status.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(1);
        assertThat(status.errors()).contains("--node matches the --listen-node").doesNotContain("Exception");
    }

    @Test
    void shouldPrintProblemsInStatus() throws Exception {
        send();

        Running status = run(
                new CountDownLatch(1),
                "status",
                "--node=unix:" + socket,
                "--node-token-file=" + token,
                "--log-level=error");

        assertThat(status.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(3);
        assertThat(status.text())
                .contains("No Raft node is attached", "seen by the sidecar for member a")
                .containsPattern("(?m)^term +7$")
                .containsPattern("(?m)^b +\\p{XDigit}{8,} ");
    }

    @Test
    void shouldFailWhenSidecarStops() throws Exception {
        Running tap = tap(new CountDownLatch(1), "--json");
        await().atMost(TIMEOUT).until(() -> {
            send();
            return tap.text().contains("\"message\":{");
        });

        sidecarStop.countDown();

        assertThat(tap.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(1);
        assertThat(tap.errors()).contains("rafthttp tap: cannot tap unix:" + socket + ": ");
    }

    @Test
    void shouldReportUnauthorizedWhenTokenIsWrong() throws Exception {
        Path wrong = Files.writeString(directory.resolve("wrong"), "other");

        Running tap = run(
                new CountDownLatch(1),
                "tap",
                "--node=unix:" + socket,
                "--node-token-file=" + wrong,
                "--log-level=error");

        assertThat(tap.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(1);
        assertThat(tap.errors()).contains("server responded with 401").contains("Authorization: Bearer");
    }

    @Test
    void shouldAcceptUrlAsPositionalArgument() throws Exception {
        String url = FreeUrls.next().toString();
        Running status = run(new CountDownLatch(1), "status", url);

        assertThat(status.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isOne();
        assertThat(status.errors()).startsWith("rafthttp status: cannot connect to " + url + ": ");
    }

    @ParameterizedTest
    @CsvSource({"--node, unix:relative", "--type, MsgNone", "--group, -1", "--node-token-file, /none"})
    void shouldRejectInvalidOption(String option, String value) throws Exception {
        Running tap = run(new CountDownLatch(1), "tap", option + "=" + value);

        assertThat(tap.status().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(2);
        assertThat(tap.errors()).startsWith("rafthttp tap: " + option + " \"" + value + "\": ");
    }
}
