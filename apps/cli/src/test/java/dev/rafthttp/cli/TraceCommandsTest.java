package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.GroupEncoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands that read a trace. */
class TraceCommandsTest {
    private static final String LINE =
            "{\"time\":\"2026-12-24T03:30:00Z\",\"bytes\":9,\"message\":{\"type\":\"%s\",\"from\":\"%d\",\"to\":\"3\",\"term\":\"5\"}}\n";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    private Path folder;

    private int run(String... args) {
        return Main.run(
                args,
                Map.of(),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                new CountDownLatch(1));
    }

    private String trace(String name, long leader) throws IOException {
        return Files.writeString(folder.resolve(name), LINE.formatted("MsgHeartbeat", leader))
                .toString();
    }

    @Test
    void shouldFindNothingWhenRaftHeld() throws IOException {
        assertThat(run("trace", "check", trace("one", 1), trace("two", 1))).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).isEqualTo("0 violations of Raft's safety in 2 messages\n");
    }

    @Test
    void shouldEndWithStatusThreeWhenTwoFilesTogetherShowAViolation() throws IOException {
        assertThat(run("trace", "check", trace("one", 1), trace("two", 2))).isEqualTo(3);
        assertThat(out.toString(StandardCharsets.UTF_8))
                .startsWith("election-safety: term 5 has two leaders, 1 and 2 [MsgHeartbeat of term 5 from 1 to 3")
                .endsWith("1 violations of Raft's safety in 2 messages\n");
    }

    @Test
    void shouldPrintATraceWhenItIsDecoded() throws IOException {
        assertThat(run("trace", "print", trace("one", 1))).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).containsPattern(" 1 +1 → 3 +MsgHeartbeat +term 5 ");
    }

    /** MsgApp that follow each other, each with an entry of 4 KiB. */
    private static String appends(long to, IntFunction<Random> data) {
        StringBuilder lines = new StringBuilder();
        for (int index = 0; index < 50; index++) {
            byte[] bytes = new byte[4096];
            data.apply(index).nextBytes(bytes);
            Message message = Message.newBuilder()
                    .setType(MessageType.MsgApp)
                    .setFrom(1)
                    .setTo(to)
                    .setIndex(index)
                    .addEntries(Entry.newBuilder().setIndex(index + 1L).setData(ByteString.copyFrom(bytes)))
                    .build();
            lines.append("{\"time\":\"2026-12-24T03:30:00Z\",\"message\":" + MessageJson.print(message) + "}\n");
        }
        return lines.toString();
    }

    @Test
    void shouldEstimateEachStreamByItselfWhenOneRepeatsItsEntriesAndOneDoesNot() throws IOException {
        Path trace = Files.writeString(
                folder.resolve("trace"),
                appends(2, index -> new Random(0)) + appends(3, Random::new) + LINE.formatted("MsgHeartbeat", 1));

        assertThat(run("trace", "estimate", trace.toString())).isZero();

        // A short frame of such an entry has 25 + 4,101 bytes.
        assertThat(out.toString(StandardCharsets.UTF_8).replaceAll(" +", " "))
                .containsPattern("1 → 2 msgapp 50 206,300 [\\d,]+ 9\\d %")
                .containsPattern("1 → 3 msgapp 50 206,300 [\\d,]+ 0 %")
                .containsPattern("1 → 3 message 1 16 ")
                .containsPattern("all 101 412,616 [\\d,]+ 4\\d %");
        assertThat(err.size()).isZero();
    }

    @Test
    void shouldSayWhatAnEstimateLacksWhenTheTraceHasNoEntryData() throws IOException {
        Path snapshot = Files.writeString(folder.resolve("two"), LINE.formatted("MsgSnap", 1));

        assertThat(run("trace", "estimate", trace("one", 1), snapshot.toString()))
                .isZero();
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("has no entry data", "1 MsgSnap are left out");
    }

    @Test
    void shouldSayWhatIsWrongWhenThereIsNoFile() {
        assertThat(run("trace", "estimate")).isEqualTo(2);
        assertThat(run("trace", "check")).isEqualTo(2);
        assertThat(run("trace", "record")).isEqualTo(2);
        assertThat(run("trace", "replay")).isEqualTo(2);
        assertThat(run("trace", "check", folder.resolve("none").toString())).isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains(
                        "check: FILE is missing",
                        "estimate: FILE is missing",
                        "record: FILE is missing",
                        "replay: FILE is missing",
                        "replay: --to is missing",
                        "there is no such file");
    }

    @Test
    void shouldNameEveryErrorWhenAReplayHasWrongOptions() {
        assertThat(run("trace", "replay", "--to=ftp://h:1", "trace")).isEqualTo(2);
        assertThat(run("trace", "replay", "--to=http://h/raft", "--member-id=xyz", "trace"))
                .isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains(
                        "--to \"ftp://h:1\": expected http(s)://HOST:PORT or unix:/PATH",
                        "--member-id \"xyz\"",
                        "--to \"http://h/raft\": expected http(s)://HOST:PORT/PATH");
    }

    private static String inGroup(long group, long leader) {
        return LINE.formatted("MsgHeartbeat", leader)
                .replace("\"message\"", "\"group\":\"" + group + "\",\"from\":\"a\",\"to\":\"b\",\"message\"");
    }

    @Test
    void shouldTellGroupsApartWhenATraceHasSeveral() throws IOException {
        String trace = Files.writeString(
                        folder.resolve("groups"), inGroup(7, 1) + inGroup(7, 1) + inGroup(8, 2) + inGroup(8, 1))
                .toString();

        assertThat(run("trace", "print", trace)).isZero();
        assertThat(run("trace", "check", trace)).isEqualTo(3);
        assertThat(run("trace", "estimate", trace)).isZero();

        // A bound slot takes 3 bytes, a message in it 2 + 16, and a repeat 3.
        assertThat(out.toString(StandardCharsets.UTF_8).replaceAll(" +", " "))
                .containsPattern("a → b MsgHeartbeat .* group 8 replicas 2 → 3")
                .contains("in group 8, term 5 has two leaders, 2 and 1", "1 violations", "a → b message 4 63 ");
    }

    @Test
    void shouldDecodeEachRepeatedHeartbeatWhenAStreamHasGroups() throws IOException {
        Message heartbeat = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(1)
                .setTo(2)
                .build();
        FrameBuffer frames = new FrameBuffer();
        GroupEncoder encoder = new GroupEncoder(new MessageEncoder(), 16);
        LongStream.of(7, 8, 7, 8).forEach(group -> encoder.encode(group, heartbeat, frames));
        encoder.flush(frames);
        Path body = Files.write(folder.resolve("body"), frames.toBytes());

        assertThat(run("decode", "--stream=message", "--extensions=groups", "--remote=a", "--local=b", body.toString()))
                .isZero();

        assertThat(out.toString(StandardCharsets.UTF_8)
                        .lines()
                        .map(line -> line.replaceAll(".* (a → b) .* (group \\d).*", "$1 $2")))
                .containsExactly("a → b group 7", "a → b group 8", "a → b group 7", "a → b group 8");
    }
}
