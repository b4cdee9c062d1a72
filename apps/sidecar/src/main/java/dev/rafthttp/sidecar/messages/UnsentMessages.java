package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.admin.events.Coalescer;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.support.RateLimitedLogger;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Counts the node's messages that were not sent because a rule forbids it or because their peer is unknown. They are
 * also logged, and reported to the node as events. Any thread.
 */
public final class UnsentMessages {
    private static final long EVENT_INTERVAL_MILLIS = 1_000;

    private final Coalescer<DropReason, RoutedMessage> dropped;

    /** One limiter per reason, so that one error of the node does not hide another. */
    private final Map<DropReason, RateLimitedLogger> logs = new ConcurrentHashMap<>();

    /** The data of an event. Type, group and the members from and to are those of the last message. */
    private record Dropped(
            String reason, long messages, long total, String type, String from, String to, Optional<String> group) {}

    UnsentMessages(NodeEvents events) {
        dropped = new Coalescer<>(
                EVENT_INTERVAL_MILLIS,
                (reason, count, total, last) -> events.messagesDropped(
                        reason.label(),
                        new Dropped(
                                reason.label(),
                                count,
                                total,
                                MessageText.type(last.message()),
                                Long.toHexString(last.from()),
                                Long.toHexString(last.to()),
                                Documents.group(last.group()))));
    }

    /**
     * Counts a message.
     *
     * @param scheduler runs the task that tells the node of further messages
     */
    void add(DropReason reason, RoutedMessage message, Scheduler scheduler) {
        dropped.add(reason, message, (task, millis) -> scheduler.schedule(task, millis, TimeUnit.MILLISECONDS));
        logs.computeIfAbsent(reason, any -> new RateLimitedLogger(UnsentMessages.class))
                .warn(
                        "dropped {} of the node, from {} to {}: {}",
                        MessageText.type(message.message()) + MessageText.ofGroup(message.group()),
                        Long.toHexString(message.from()),
                        Long.toHexString(message.to()),
                        reason.label());
    }

    /** How many messages there were, by reason. */
    public Map<DropReason, Long> counts() {
        Map<DropReason, Long> counts = new EnumMap<>(DropReason.class);
        counts.putAll(dropped.totals());
        return counts;
    }
}
