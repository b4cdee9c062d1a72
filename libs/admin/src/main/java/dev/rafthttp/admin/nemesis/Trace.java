package dev.rafthttp.admin.nemesis;

import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.MemberId;
import dev.rafthttp.safety.SafetyViolation;
import java.util.Map;
import java.util.Optional;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** The most recent messages, kept in memory so that a run that passes leaves no file. Thread-safe. */
final class Trace {
    /** Outside the memory budget. The default heap allows about 200,000 small messages. */
    private static final long MAX_BYTES = Math.min(128 << 20, MemoryBudget.HEAP_BYTES / 16);

    /** The heap size of a line, its route and its slot in the queue. */
    private static final int LINE_BYTES = 96;

    private final Queue<Line> lines = new ArrayDeque<>();
    private long bytes;

    private record Line(long timeMillis, RoutedMessage routed, long bytes) {}

    synchronized void add(RoutedMessage routed, long epochMillis) {
        Line line = new Line(epochMillis, routed, LINE_BYTES + MessageSize.heapBytes(routed.message()));
        lines.add(line);
        bytes += line.bytes;
        while (bytes > MAX_BYTES) {
            bytes -= lines.remove().bytes;
        }
    }

    void markFault(Message message, String action) {}

    void beginStep(String description, long epochMillis) {}

    void endStep(long epochMillis) {}

    synchronized void clear() { lines.clear(); bytes = 0; }

    /** Writes a new temporary file in the format of {@code rafthttp tap --output}. */
    Path write(Path file, Map<MemberId, String> names, String report, Optional<SafetyViolation> violation) throws IOException {
        List<Line> all;
        synchronized (this) {
            all = List.copyOf(lines);
        }
        Path partial = Files.createTempFile(file.getParent(), ".partial", "");
        try (Writer out = Files.newBufferedWriter(partial)) {
            for (Line line : all) {
                out.write("{\"time\":\"" + Instant.ofEpochMilli(line.timeMillis) + "\","
                        + MessageJson.fields(line.routed) + "}\n");
            }
        }
        Files.move(partial, file);
 return Files.writeString(Path.of(file.toString().replace(".jsonl", ".html")), "<svg></svg>");
    }
}
