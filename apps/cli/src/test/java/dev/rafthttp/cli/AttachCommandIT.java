package dev.rafthttp.cli;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.cli.attach.AttachCommand;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.sidecar.SidecarCommand;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.tls.PeerTls;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code attach} against two sidecars. The first uses TLS, and the second a Unix socket and a token. */
class AttachCommandIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final URI secondPeerUrl = FreeUrls.next();
    private final String membership =
            "{'membership':{'members':[{'id':'11','urls':['" + secondPeerUrl + "']}],'complete':true}}";
    private final CountDownLatch stop = new CountDownLatch(1);
    private final CountDownLatch stopSecondSidecar = new CountDownLatch(1);
    private final List<Running> commands = new ArrayList<>();

    @TempDir
    private Path directory;

    private String first;
    private String second;

    private record Running(CompletableFuture<Integer> status, ByteArrayOutputStream out, ByteArrayOutputStream err) {
        Running() {
            this(new CompletableFuture<>(), new ByteArrayOutputStream(), new ByteArrayOutputStream());
        }

        int exitStatus() throws Exception {
            return status.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }

        /** Returns the output with single quotes, in which the tests write JSON. */
        List<String> lines() {
            return out.toString(UTF_8).replace('"', '\'').lines().toList();
        }

        Running awaitLine(String text) {
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(lines()).as(err.toString(UTF_8)).anyMatch(line -> line.contains(text)));
            return this;
        }
    }

    private Running start(Running running, Object command, String args) {
        PrintStream err = new PrintStream(running.err, true, UTF_8);
        String[] words = (args + " --log-level=error").split(" ", -1);
        new Thread(() -> running.status.complete(Commands.run(words, Map.of(), err, err, List.of(command)))).start();
        commands.add(running);
        return running;
    }

    private Running attach(String options, String... lines) {
        Running running = new Running();
        AttachCommand command = new AttachCommand(
                new ByteArrayInputStream(
                        String.join("\n", lines).replace('\'', '"').getBytes(UTF_8)),
                new PrintStream(running.out, true, UTF_8),
                new PrintStream(running.err, true, UTF_8),
                stop);
        return start(running, command, "attach " + options);
    }

    @BeforeEach
    void startSidecars() throws IOException {
        PeerTls tls = new TestCa("ca").mutual(directory, "a", "127.0.0.1");
        String https = FreeUrls.next().toString().replace("http:", "https:");
        String unix = "unix:" + directory.resolve("node.sock") + " --node-token-file="
                + Files.writeString(directory.resolve("token"), "secret");
        first = "--node=" + https + " --node-trusted-ca-file="
                + tls.trustedCaFile().orElseThrow();
        second = "--node=" + unix;
        String common = "sidecar --cluster-id=c1 --shutdown-grace=100ms --peer=a=" + FreeUrls.next() + " --peer=b="
                + secondPeerUrl + " --snapshot-dir=" + directory;
        start(
                new Running(),
                new SidecarCommand(stop),
                common + "/a --member-id=a --max-message-bytes=2MiB --listen-node=" + https + " --node-cert-file="
                        + certFile(tls) + " --node-key-file=" + keyFile(tls));
        start(new Running(), new SidecarCommand(stopSecondSidecar), common + "/b --member-id=b --listen-node=" + unix);
        awaitStatus(first, "member a");
        awaitStatus(second, "member b");
    }

    private static void awaitStatus(String options, String text) {
        await().atMost(TIMEOUT).until(() -> {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            PrintStream out = new PrintStream(bytes, true, UTF_8);
            Main.run(("status --log-level=error " + options).split(" ", -1), Map.of(), out, out, new CountDownLatch(1));
            return bytes.toString(UTF_8).contains(text);
        });
    }

    @AfterEach
    void stopAll() throws Exception {
        stop.countDown();
        stopSecondSidecar.countDown();
        for (Running command : commands) {
            command.exitStatus();
        }
    }

    @Test
    void shouldPrintMessagesAndSnapshotsWhenPeerSendsThem() throws Exception {
        Running receiver = attach(second + " --keep-open").awaitLine("welcome");
        String snapshot = "'type':'MsgSnap','to':'11','from':'10','snapshot':{'data':'"
                + Base64.getEncoder().encodeToString(new byte[(1 << 20) + 1])
                + "','metadata':{'index':'5','term':'1'}}";

        Running sender = attach(
                first,
                membership,
                "{" + snapshot + "}",
                "{'type':'MsgHeartbeat','to':11,'term':7}",
                "{'group':'3','member':'11','type':'MsgVote','to':'31','from':'30'}");

        assertThat(sender.exitStatus()).as(sender.err.toString(UTF_8)).isZero();
        assertThat(sender.lines()).contains("{'result':{'line':1}}", "{'result':{'line':2}}");
        receiver.awaitLine("{'snapshot':{" + snapshot + "}}")
                .awaitLine("{'message':{'type':'MsgHeartbeat','to':'11','from':'10','term':'7'}}")
                .awaitLine("{'message':{'group':'3','member':'10','type':'MsgVote','to':'31','from':'30'}}");
    }

    @Test
    void shouldReportBadLinesAndContinue() throws Exception {
        Running node = attach(
                first,
                "{",
                "",
                "{'type':'MsgApp'}",
                "{'to':'11'}",
                "{'membership':{'members':[{'id':'b'}]}}",
                "{'membership':{'members':[{'id':'12'}]}}",
                "{'type':'MsgSnap','to':'8','snapshot':{'metadata':{'index':1}}}",
                "{'type':'MsgApp','to':'9'}",
                "{'type':'MsgSnap','to':'11'}",
                "{'type':'MsgProp','to':'11'}",
                "{'type':'MsgHup','to':'11'}",
                "{'type':'MsgApp','to':'11','from':'5'}",
                "{'type':'MsgApp','to':'11','context':'" + "A".repeat(3 << 20) + "'}",
                "{'type':'MsgApp','to':'7'}",
                "{'type':'MsgApp','to':'7'}");

        assertThat(node.exitStatus()).isEqualTo(3);
        assertThat(node.err.toString(UTF_8))
                .contains(
                        "rafthttp attach: line 1: malformed JSON",
                        "; expected one JSON message per line",
                        "line 3: missing field to",
                        "line 4: missing field type",
                        "line 5: invalid membership.members[0].id \"b\"",
                        "line 6: ",
                        "line 7: cannot send the snapshot: unknown peer 8",
                        "line 8: message dropped: unknown peer 9",
                        "line 9: missing field snapshot",
                        "line 10: missing field entries",
                        "line 11: cannot send MsgHup",
                        "line 12: sender 5 is not the local member",
                        "line 13: message of ",
                        "line 15 or earlier: message dropped: unknown peer 7")
                .doesNotContain("line 2", "Exception");
        assertThat(node.lines())
                .contains(
                        "{'result':{'line':7,'error':'cannot send the snapshot: unknown peer 8'}}",
                        "{'loss':{'member':'9','reason':'unknown_peer','detail':'unknown peer 9'}}");
    }

    @Test
    void shouldStopReadingWhenLineIsTooLong() throws Exception {
        // Each comma stands for a JSON value, which needs hundreds of bytes of heap.
        String values = ",".repeat(Math.toIntExact(Runtime.getRuntime().maxMemory() / 256));

        Running node = attach(first, membership, values, membership);

        assertThat(node.exitStatus()).isEqualTo(3);
        assertThat(node.err.toString(UTF_8)).contains("line 2 is too large", "expected one JSON message per line");
        assertThat(node.lines()).contains("{'result':{'line':1}}").doesNotContain("{'result':{'line':3}}");
    }

    @Test
    void shouldExitWhenReplacedOrSidecarStops() throws Exception {
        Running replaced = attach(second + " --keep-open").awaitLine("welcome");
        Running successor = attach(second + " --keep-open").awaitLine("welcome");

        assertThat(replaced.exitStatus()).isOne();
        replaced.awaitLine("{'goodbye':{'reason':'REASON_REPLACED'");
        assertThat(replaced.err.toString(UTF_8)).contains(" ended: another session was opened");

        stopSecondSidecar.countDown();

        assertThat(successor.exitStatus()).isOne();
        successor.awaitLine("{'draining':{'graceMillis':'100'}}").awaitLine("REASON_SHUTDOWN");
    }
}
