package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.admin.events.Coalescer;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.raftpb.MessageType;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Tracks outgoing messages that are invalid or otherwise cannot be sent. Each drop is counted, logged and reported to
 * Raft, and its cause is published in a {@code message-dropped} event. Thread-safe.
 */
public final class UnsentMessages {
    private static final long EVENT_INTERVAL_MILLIS = 1_000;

    private final NodeEvents events;
    private final DropReports reports;
    private final SendFailures failures;
    private final Coalescer.Later later;
    private final Coalescer<DropReason, Drop> explanations;
    private final Map<DropReason, LongAdder> counts = new ConcurrentHashMap<>();

    /** One rate-limited logger per reason, so that one kind of error does not suppress another. */
    private final Map<DropReason, RateLimitedLogger> logs = new ConcurrentHashMap<>();

    private record Drop(String type, long from, long to, long group, String error) {}

    /** The event payload. All fields after {@code total} describe the last dropped message. */
    private record Dropped(
            String reason,
            long messages,
            long total,
            String type,
            String from,
            String to,
            Optional<String> group,
            String error) {}

    public UnsentMessages(NodeEvents events, DropReports reports, SendFailures failures, Coalescer.Later later) {
        this.events = events;
        this.reports = reports;
        this.failures = failures;
        this.later = later;
        explanations = new Coalescer<>(
                EVENT_INTERVAL_MILLIS,
                (reason, count, total, last) -> events.messagesDropped(
                        reason.label(),
                        new Dropped(
                                reason.label(),
                                count,
                                total,
                                last.type,
                                Long.toHexString(last.from),
                                Long.toHexString(last.to),
                                Documents.group(last.group),
                                last.error)));
    }

    /**
     * Records a message that the sidecar dropped before passing it to the transport.
     *
     * @param routed the message, containing only the fields that could be read
     * @param error the cause, as reported to the node
     */
    public void add(DropReason reason, RoutedMessage routed, String error) {
        counts.computeIfAbsent(reason, any -> new LongAdder()).increment();
        String type = routed.message().getSerializedSize() == 0 ? "message" : MessageText.type(routed.message());
        explanations.add(reason, new Drop(type, routed.from(), routed.to(), routed.group(), error), later);
        logs.computeIfAbsent(reason, any -> new RateLimitedLogger(UnsentMessages.class))
                .warn(
                        "dropped outgoing {} for member {} ({}): {}",
                        type + MessageText.ofGroup(routed.group()),
                        Long.toHexString(routed.to()),
                        reason.label(),
                        error);
        if (routed.to() != 0) {
            reports.add(new MemberId(routed.to()), routed.group(), reason);
            failIfSnapshot(routed, error);
        }
    }

    /** Reports a failure for a MsgSnap that was dropped before reaching the transport. Ignores other message types. */
    public void failIfSnapshot(RoutedMessage routed, String error) {
        if (routed.message().getType() == MessageType.MsgSnap) {
            Envelope snapshot = routed.toEnvelope();
            failures.snapshotFailed(snapshot.peer(), snapshot.group(), error);
            events.snapshot(snapshot, SnapshotStatus.FAILURE, Optional.of(error));
        }
    }

    /** Publishes the cause of a drop that the transport has already counted, logged and reported. */
    public void explain(DropReason reason, MessageType type, MemberId from, MemberId to, long group, String error) {
        explanations.add(reason, new Drop(type.name(), from.value(), to.value(), group, error), later);
    }

    /** Returns the number of dropped messages by reason. */
    public Map<DropReason, Long> counts() {
        Map<DropReason, Long> totals = new EnumMap<>(DropReason.class);
        counts.forEach((reason, count) -> totals.put(reason, count.sum()));
        return totals;
    }
}
