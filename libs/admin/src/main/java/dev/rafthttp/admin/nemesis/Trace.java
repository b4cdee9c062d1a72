package dev.rafthttp.admin.nemesis;

import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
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

    synchronized void add(RoutedMessage routed) {
        Line line = new Line(System.currentTimeMillis(), routed, LINE_BYTES + MessageSize.heapBytes(routed.message()));
        lines.add(line);
        bytes += line.bytes;
        while (bytes > MAX_BYTES) {
            bytes -= lines.remove().bytes;
        }
    }

    /** Writes a new temporary file in the format of {@code rafthttp tap --output}. */
    Path write() throws IOException {
        List<Line> all;
        synchronized (this) {
            all = List.copyOf(lines);
        }
        Path file = Files.createTempFile("rafthttp-trace-", ".jsonl");
        try (Writer out = Files.newBufferedWriter(file)) {
            for (Line line : all) {
                out.write("{\"time\":\"" + Instant.ofEpochMilli(line.timeMillis) + "\","
                        + MessageJson.fields(line.routed) + "}\n");
            }
        }
        return file;
    }
}
