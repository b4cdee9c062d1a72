package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.trace.Diagram;
import dev.rafthttp.admin.trace.TraceRecord;
import dev.rafthttp.admin.trace.TraceRecord.Header;
import dev.rafthttp.admin.trace.TraceRecord.Sent;
import dev.rafthttp.admin.trace.TraceRecord.StepChange;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.safety.SafetyViolation;
import java.io.BufferedWriter;
import java.io.FileWriter;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;

/** The most recent messages, faults and steps, kept in memory so that a run that passes leaves no file. Thread-safe. */
final class Trace {
    /** Outside the memory budget. The default heap allows about 200,000 small messages. */
    private static final long MAX_BYTES = Math.min(128 << 20, MemoryBudget.HEAP_BYTES / 16);

    /** The heap size of an event, its record, its route and its slot in the queue. */
    private static final int EVENT_BYTES = 112;

    private final long maxBytes;
    private final Queue<Event> events = new ArrayDeque<>();
    private long bytes;
    private boolean isInStep;

    /** The beginning of the step that was in progress at the oldest event. */
    private Optional<StepChange> initialStep = Optional.empty();

    private sealed interface Event {
        long bytes();
    }

    private record Line(TraceRecord record, long bytes) implements Event {}

    /** Counts the size of its message again, because it may outlive the message's line. */
    private record Fault(Message message, String action, long bytes) implements Event {}

    Trace() {
        this(MAX_BYTES);
    }

    Trace(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    void add(RoutedMessage routed, long epochMillis) {
        append(new Line(
                new Sent(epochMillis, routed, Optional.empty()),
                EVENT_BYTES + MessageSize.heapBytes(routed.message())));
    }

    /** Records a fault, before or after the same message object is added. Equal messages are unaffected. */
    void markFault(Message message, String action) {
        append(new Fault(message, action, EVENT_BYTES + MessageSize.heapBytes(message)));
    }

    synchronized void beginStep(String description, long epochMillis) {
        isInStep = true;
        append(new Line(
                new StepChange(epochMillis, Optional.of(description)), EVENT_BYTES + 2L * description.length()));
    }

    /** Ends the current step, if there is one. */
    synchronized void endStep(long epochMillis) {
        if (isInStep) {
            isInStep = false;
            append(new Line(new StepChange(epochMillis, Optional.empty()), EVENT_BYTES));
        }
    }

    /** Forgets everything except a step that is in progress. */
    synchronized void clear() {
        shrinkTo(0);
    }

    private synchronized void append(Event event) {
        events.add(event);
        bytes += event.bytes();
        shrinkTo(maxBytes);
    }

    private void shrinkTo(long limit) {
        while (bytes > limit) {
            Event oldest = events.remove();
            bytes -= oldest.bytes();
            if (oldest instanceof Line line && line.record instanceof StepChange change) {
                initialStep = change.step().map(any -> change);
            }
        }
    }

    /**
     * Writes the trace, and then its diagram beside it. Each file appears atomically, and only its owner can read it.
     * Works on an interrupted thread.
     *
     * @return the diagram
     */
    Path write(Path file, Map<MemberId, String> names, String report, Optional<SafetyViolation> violation)
            throws IOException {
        List<TraceRecord> records = records(new Header(names, report));
        writeLines(file, records.stream().map(TraceRecord::toJson).iterator());
        Diagram diagram = new Diagram();
        violation.ifPresent(diagram::highlight);
        records.forEach(diagram::add);
        Path page = Path.of(file.toString().replaceFirst("\\.jsonl$", "") + ".html");
        writeLines(page, diagram.toHtml().lines().iterator());
        return page;
    }

    private List<TraceRecord> records(Header header) {
        List<TraceRecord> records = new ArrayList<>(List.of(header));
        List<Event> all;
        synchronized (this) {
            initialStep.ifPresent(records::add);
            all = List.copyOf(events);
        }
        IdentityHashMap<Message, String> faults = new IdentityHashMap<>();
        for (Event event : all) {
            if (event instanceof Fault fault) {
                faults.put(fault.message, fault.action);
            }
        }
        for (Event event : all) {
            if (event instanceof Line line) {
                records.add(
                        line.record instanceof Sent sent
                                ? new Sent(
                                        sent.epochMillis(),
                                        sent.routed(),
                                        Optional.ofNullable(
                                                faults.get(sent.routed().message())))
                                : line.record);
            }
        }
        return records;
    }

    private static void writeLines(Path file, Iterator<String> lines) throws IOException {
        // A temporary file is private to its owner. Unlike a channel, a FileWriter ignores interrupts.
        Path partial = Files.createTempFile(file.toAbsolutePath().resolveSibling("."), ".rafthttp-", ".partial");
        try {
            try (Writer out = new BufferedWriter(new FileWriter(partial.toFile(), StandardCharsets.UTF_8))) {
                while (lines.hasNext()) {
                    out.append(lines.next()).append('\n');
                }
            }
            Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
    }
}
