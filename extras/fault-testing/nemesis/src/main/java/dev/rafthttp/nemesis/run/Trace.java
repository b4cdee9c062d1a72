package dev.rafthttp.nemesis.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.nemesis.trace.Diagram;
import dev.rafthttp.nemesis.trace.TraceRecord;
import dev.rafthttp.nemesis.trace.TraceRecord.Delivered;
import dev.rafthttp.nemesis.trace.TraceRecord.Header;
import dev.rafthttp.nemesis.trace.TraceRecord.Repeated;
import dev.rafthttp.nemesis.trace.TraceRecord.Sent;
import dev.rafthttp.nemesis.trace.TraceRecord.StepChange;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.safety.HistoryChecker;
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
import java.util.OptionalLong;
import java.util.Queue;

/** The most recent events, faults and steps, kept in memory so that a run that passes leaves no file. Thread-safe. */
final class Trace {
    /** Outside the memory budget. It holds a default run at 100 writes a second, and is written in a few seconds. */
    private static final long MAX_BYTES = Math.min(144 << 20, MemoryBudget.HEAP_BYTES / 8);

    /** The heap size of an item, its record, its route and its slot in the queue. */
    private static final int ITEM_BYTES = 112;

    private final long maxBytes;

    @GuardedBy("this") private final Queue<Item> items = new ArrayDeque<>();

    @GuardedBy("this") private long bytes;

    @GuardedBy("this") private boolean isInStep;

    /** The number of events up to the newest one, including those that were evicted or skipped. */
    @GuardedBy("this") private long recorded;

    /** The number of events that were skipped since then. */
    @GuardedBy("this") private long skipped;

    /** The beginning of the step that was in progress at the oldest event. */
    @GuardedBy("this") private Optional<StepChange> initialStep = Optional.empty();

    private sealed interface Item {
        long bytes();
    }

    private record Line(TraceRecord record, long bytes) implements Item {}

    /** Counts the size of its message again, because it may outlive the message's line. */
    private record Fault(Message message, String action, long bytes) implements Item {}

    Trace() {
        this(MAX_BYTES);
    }

    Trace(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    synchronized void add(TraceRecord.Event event) {
        recorded += skipped + 1;
        skipped = 0;
        append(new Line(event, ITEM_BYTES + contentBytes(event)));
    }

    private static long contentBytes(TraceRecord.Event event) {
        if (event instanceof Sent sent) {
            return MessageSize.heapBytes(sent.routed().message());
        }
        if (event instanceof Delivered delivered) {
            return MessageSize.heapBytes(delivered.routed().message());
        }
        // A digest is the largest of the rest.
        return HistoryChecker.MAX_DIGEST_LENGTH;
    }

    /** Counts an event without keeping it, so that the trace is known to have a gap if another event is added. */
    synchronized void skip() {
        skipped++;
    }

    /** Records a fault, before or after the same message object is added. Equal messages are unaffected. */
    void markFault(Message message, String action) {
        append(new Fault(message, action, ITEM_BYTES + MessageSize.heapBytes(message)));
    }

    void markRepeat(RoutedMessage routed, long epochMillis) {
        append(new Line(new Repeated(epochMillis, routed), ITEM_BYTES + MessageSize.heapBytes(routed.message())));
    }

    synchronized void beginStep(String description, long epochMillis) {
        isInStep = true;
        append(new Line(new StepChange(epochMillis, Optional.of(description)), ITEM_BYTES + 2L * description.length()));
    }

    /** Ends the current step, if there is one. */
    synchronized void endStep(long epochMillis) {
        if (isInStep) {
            isInStep = false;
            append(new Line(new StepChange(epochMillis, Optional.empty()), ITEM_BYTES));
        }
    }

    /** Forgets everything except a step that is in progress. */
    synchronized void clear() {
        shrinkTo(0);
        recorded = 0;
        skipped = 0;
    }

    private synchronized void append(Item item) {
        items.add(item);
        bytes += item.bytes();
        shrinkTo(maxBytes);
    }

    @GuardedBy("this") private void shrinkTo(long limit) {
        while (bytes > limit) {
            Item oldest = items.remove();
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
     * @param isHistory whether deliveries and restarts were recorded
     * @return the diagram
     */
    Path write(
            Path file,
            Map<MemberId, String> names,
            String report,
            Optional<SafetyViolation> violation,
            boolean isHistory)
            throws IOException {
        List<TraceRecord> records = records(names, report, isHistory);
        writeLines(file, records.stream().map(TraceRecord::toJson).iterator());
        Diagram diagram = new Diagram();
        violation.ifPresent(diagram::highlight);
        records.forEach(diagram::add);
        Path page = Path.of(file.toString().replaceFirst("\\.jsonl$", "") + ".html");
        writeLines(page, diagram.toHtml().lines().iterator());
        return page;
    }

    private List<TraceRecord> records(Map<MemberId, String> names, String report, boolean isHistory) {
        List<TraceRecord> records = new ArrayList<>();
        List<Item> all;
        synchronized (this) {
            records.add(new Header(names, report, isHistory ? OptionalLong.of(recorded) : OptionalLong.empty()));
            initialStep.ifPresent(records::add);
            all = List.copyOf(items);
        }
        IdentityHashMap<Message, String> faults = new IdentityHashMap<>();
        for (Item item : all) {
            if (item instanceof Fault fault) {
                faults.put(fault.message, fault.action);
            }
        }
        for (Item item : all) {
            if (item instanceof Line line) {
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
