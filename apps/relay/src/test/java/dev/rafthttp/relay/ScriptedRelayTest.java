package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.faults.FaultScript;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A relay with {@code --faults-script}: how it ends, and what it says then. */
class ScriptedRelayTest {
    private static final String SCRIPT = """
            steps:
              - {at: 0s, rules: [{action: drop, from: b}]}
              - {at: 50ms}
            end: 100ms
            """;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    private Path folder;

    private static void leads(Relay relay, long member) {
        relay.traffic()
                .tap()
                .saw(Message.newBuilder()
                        .setType(MessageType.MsgHeartbeat)
                        .setFrom(member)
                        .setTo(0xc)
                        .setTerm(7)
                        .build());
    }

    /** Runs the script to its end, while these members lead the same term. */
    private int run(long... leaders) throws Exception {
        FaultScript script =
                FaultScript.read(Files.writeString(folder.resolve("script"), SCRIPT), name -> Optional.empty());
        Relay relay = new Relay(
                new LogNames(),
                Relays.options(
                        Limits.OF_JVM,
                        new Experiment(true, true),
                        Relays.member(Relays.A, Relays.freeUrl(), URI.create("http://127.0.0.1:9"))));
        CountDownLatch end = new CountDownLatch(1);
        ScriptedRelay scripted = new ScriptedRelay(
                relay,
                script,
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                end::countDown);
        try (scripted) {
            scripted.start();
            for (long leader : leaders) {
                leads(relay, leader);
            }
            assertThat(end.await(20, TimeUnit.SECONDS)).isTrue();
        }
        return scripted.exitStatus();
    }

    @Test
    void shouldReportWhatEachStepDidWhenItEnds() throws Exception {
        assertThat(run(0xa)).isZero();

        JsonObject report =
                JsonParser.parseString(out.toString(StandardCharsets.UTF_8)).getAsJsonObject();
        assertThat(report.getAsJsonArray("steps")).hasSize(2);
        assertThat(report.getAsJsonArray("steps").get(0).toString())
                .contains("\"action\":\"drop\"", "\"from\":\"b\"", "\"matched\":0");
        assertThat(report.getAsJsonObject("safety").get("messages").getAsLong()).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .containsPattern("0ms +drop +b +any +all +0 +0 +0")
                .contains("0 violations of Raft's safety in 1 messages");
    }

    @Test
    void shouldEndWithStatusThreeWhenRaftWasViolated() throws Exception {
        assertThat(run(0xa, 0xb)).isEqualTo(3);

        assertThat(err.toString(StandardCharsets.UTF_8)).contains("1 violations");
    }
}
