package dev.rafthttp.nemesis.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.trace.TraceRecord;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class TraceTest {
    private final Trace trace = new Trace(20_000);

    @TempDir
    private Path directory;

    private static RoutedMessage heartbeat() {
        return RoutedMessage.of(Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(1)
                .setTo(2)
                .setTerm(1)
                .build());
    }

    /** Returns the lines after the header. */
    private List<String> write() throws IOException {
        Path file = directory.resolve("trace.jsonl");
        assertThat(trace.write(file, Map.of(), "report", Optional.empty(), true))
                .hasFileName("trace.html");
        return Files.readAllLines(file).stream().skip(1).toList();
    }

    @Test
    void shouldMarkOnlyTheSameMessageObjectInEitherOrder() throws IOException {
        RoutedMessage dropped = heartbeat();
        RoutedMessage delayed = heartbeat();
        trace.markFault(dropped.message(), "drop");
        List.of(delayed, heartbeat(), dropped)
                .forEach(routed -> trace.add(new TraceRecord.Sent(1, routed, Optional.empty())));
        trace.markFault(delayed.message(), "delay");

        assertThat(write())
                .satisfiesExactly(
                        line -> assertThat(line).contains("\"fault\":\"delay\""),
                        line -> assertThat(line).doesNotContain("fault"),
                        line -> assertThat(line).contains("\"fault\":\"drop\""));
    }

    @Test
    void shouldEvictOldMessagesButKeepTheirStep() throws IOException {
        trace.beginStep("isolate", 0);
        IntStream.range(0, 1_000).forEach(time -> trace.add(new TraceRecord.Sent(time, heartbeat(), Optional.empty())));
        trace.endStep(1_000);
        assertThat(write()).hasSizeBetween(10, 200).first().asString().contains("isolate");

        trace.clear();
        trace.endStep(1_001);

        assertThat(write()).isEmpty();
    }

    @Test
    void shouldWritePrivateFilesWhenInterrupted() throws IOException {
        trace.add(new TraceRecord.Sent(1, heartbeat(), Optional.empty()));
        Thread.currentThread().interrupt();
        try {
            trace.write(directory.resolve("trace.jsonl"), Map.of(), "report", Optional.empty(), true);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }

        assertThat(directory.toFile().list()).containsExactlyInAnyOrder("trace.jsonl", "trace.html");
        assumeFalse(OS.WINDOWS.isCurrentOs(), "Windows has no POSIX permissions");
        assertThat(directory.toFile().list())
                .allSatisfy(name -> assertThat(Files.getPosixFilePermissions(directory.resolve(name)))
                        .isEqualTo(PosixFilePermissions.fromString("rw-------")));
    }

    @Test
    void shouldCountEvictedEventsAndGapsButNotSkippedEnd() throws IOException {
        TraceRecord.Event event = new TraceRecord.Delivered(1, heartbeat());
        IntStream.range(0, 1_000).forEach(any -> trace.add(event));
        trace.skip();
        trace.add(event);
        trace.skip();

        assertThat(write()).hasSizeLessThan(1_000);
        assertThat(directory.resolve("trace.jsonl")).content().contains("\"events\":1002,");
    }
}
