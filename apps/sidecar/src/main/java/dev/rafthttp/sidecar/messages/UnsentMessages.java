package dev.rafthttp.sidecar.messages;

import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.Repeated;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the node's messages that were not sent because a rule forbids it or because their peer is unknown. They are
 * also logged, and reported to the node as events. Any thread.
 */
public final class UnsentMessages {
    private static final Logger LOG = LoggerFactory.getLogger(UnsentMessages.class);

    private static final long TOLD_EVERY_MILLIS = 1_000;

    private final Repeated<DropReason, Routed> dropped;

    /** One limiter per reason, so that one error of the node does not hide another. */
    private final Map<DropReason, LogLimiter> logs = new EnumMap<>(DropReason.class);

    /** The data of an event. Type, group and the members from and to are those of the last message. */
    private record Dropped(
            String reason, long messages, long total, String type, String from, String to, Optional<String> group) {}

    UnsentMessages(NodeEvents events) {
        dropped = new Repeated<>(
                TOLD_EVERY_MILLIS,
                (reason, count, total, last) -> events.messagesDropped(
                        reason.label(),
                        new Dropped(
                                reason.label(),
                                count,
                                total,
                                MessageText.type(last.message()),
                                hex(last.from()),
                                hex(last.to()),
                                Documents.group(last.group()))));
        for (DropReason reason : DropReason.values()) {
            logs.put(reason, new LogLimiter(System::nanoTime));
        }
    }

    /**
     * Counts a message.
     *
     * @param scheduler runs the task that tells the node of further messages
     */
    void add(DropReason reason, Routed message, Scheduler scheduler) {
        dropped.add(reason, message, (task, millis) -> scheduler.schedule(task, millis, TimeUnit.MILLISECONDS));
        LogLimiter limiter = logs.get(reason);
        long suppressed = limiter == null ? -1 : limiter.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "dropped {} of the node, from {} to {}: {}; {} more since the last such line",
                    MessageText.type(message.message()) + LogText.ofGroup(message.group()),
                    hex(message.from()),
                    hex(message.to()),
                    reason.label(),
                    suppressed);
        }
    }

    private static String hex(long id) {
        return id == 0 ? "0" : new MemberId(id).toString();
    }

    /** How many messages there were, by reason. */
    public Map<DropReason, Long> counts() {
        Map<DropReason, Long> counts = new EnumMap<>(DropReason.class);
        counts.putAll(dropped.totals());
        return counts;
    }
}
