package dev.rafthttp.admin.faults;

import dev.rafthttp.Lane;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.admin.json.RoutedMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/**
 * Injects faults into messages before they are encoded. If several rules match a message, only the first one that fires
 * is applied. Thread-safe and non-blocking.
 */
public final class FaultInjector implements AutoCloseable {
    /** Drop reason for intentionally dropped messages. */
    static final String LOST = "fault";

    /** Drop reason for messages that overflow the delay queue. */
    static final String FULL = "fault_delay_full";

    private final DelayedMessages delayed = new DelayedMessages();

    /** Messages held for reordering. Each waits for the next message with the same sender, receiver and group. */
    private final Map<Sequence, Waiting> waiting = new ConcurrentHashMap<>();

    private volatile Active active = Active.NONE;
    private volatile BiConsumer<RoutedMessage, FaultAction> faultListener = (routed, action) -> {};

    private record Active(long seed, List<ActiveRule> rules) {
        static final Active NONE = new Active(0, List.of());

        Active with(FaultPlan plan) {
            List<ActiveRule> all = new ArrayList<>(rules);
            for (FaultRule rule : plan.rules()) {
                all.add(new ActiveRule(
                        rule, plan.seed(), all.size(), plan.rules().size()));
            }
            return new Active(plan.seed(), all);
        }
    }

    private record Sequence(DirectedLink direction, long group) {
        static Sequence of(RoutedMessage routed) {
            return new Sequence(DirectedLink.of(routed), routed.group());
        }
    }

    private static final class Waiting {
        private final RoutedMessage routed;
        private final MessagePath path;

        Waiting(RoutedMessage routed, MessagePath path) {
            this.routed = routed;
            this.path = path;
        }
    }

    /** The response body of {@code GET /v1/faults}. */
    record Document(long seed, List<RuleDocument> rules) {}

    /**
     * Appends rules without resetting the counters of existing rules.
     *
     * @param seed applies only to the new rules
     */
    public synchronized void add(long seed, List<FaultRule> rules) {
        active = active.with(new FaultPlan(seed, rules));
    }

    /** Replaces all rules atomically, so each message meets either the old rules or the new ones. */
    public void replace(long seed, List<FaultRule> rules) {
        set(new FaultPlan(seed, rules));
    }

    /** Sets the listener that learns of each injected fault. It must not block. */
    public void onFault(BiConsumer<RoutedMessage, FaultAction> listener) {
        faultListener = listener;
    }

    /** Removes all rules. */
    public void clear() {
        set(FaultPlan.NONE);
    }

    /** Sends all delayed messages now, on this thread. */
    public void releaseDelayed() {
        delayed.sendAll();
    }

    /** Replaces all rules. Messages that are already delayed are unaffected. */
    synchronized void set(FaultPlan plan) {
        active = Active.NONE.with(plan);
    }

    Document document() {
        Active now = active;
        return new Document(
                now.seed(), now.rules().stream().map(ActiveRule::document).toList());
    }

    /**
     * Forwards a message, injecting a fault if a rule fires.
     *
     * @return a stage that completes when the stream may deliver its next message
     */
    public CompletionStage<Void> pass(RoutedMessage routed, MessagePath path) {
        return fault(routed, routed.lane(), path).orElseGet(() -> send(routed, path));
    }

    /**
     * Injects a fault if a rule fires for the message.
     *
     * @param lane the lane on which the message arrived
     * @return empty if no rule fired, in which case the caller must forward the message
     */
    public Optional<CompletionStage<Void>> fault(RoutedMessage routed, Lane lane, MessagePath path) {
        List<ActiveRule> rules = active.rules();
        if (rules.isEmpty()) {
            return Optional.empty();
        }
        String type = MessageText.type(routed.message());
        for (ActiveRule rule : rules) {
            if (rule.fires(routed, type, lane)) {
                return Optional.of(apply(rule, routed, path));
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether a rule drops a snapshot transfer. Only drop and cut rules apply to snapshot data.
     *
     * @param path notified if the snapshot is dropped
     */
    public boolean dropsSnapshot(RoutedMessage snapshot, MessagePath path) {
        String type = MessageText.type(snapshot.message());
        for (ActiveRule rule : active.rules()) {
            FaultAction action = rule.rule().action();
            if ((action == FaultAction.DROP || action == FaultAction.CUT)
                    && rule.fires(snapshot, type, Lane.PIPELINE)) {
                faultListener.accept(snapshot, action);
                path.dropped(snapshot.message(), LOST);
                return true;
            }
        }
        return false;
    }

    private CompletionStage<Void> apply(ActiveRule rule, RoutedMessage routed, MessagePath path) {
        faultListener.accept(routed, rule.rule().action());
        switch (rule.rule().action()) {
            case DROP -> path.dropped(routed.message(), LOST);
            case CUT -> {
                path.dropped(routed.message(), LOST);
                path.cut(routed.message());
            }
            case DUPLICATE -> {
                var ignored = send(routed, path);
                return send(routed, path);
            }
            case DELAY -> {
                if (!delayed.offer(routed.message(), rule.delayNanos(routed), () -> send(routed, path))) {
                    overflow(rule, routed, path);
                }
            }
            case REORDER -> {
                return reorder(rule, routed, path);
            }
            case THROTTLE -> {
                return throttle(rule, routed, path);
            }
        }
        return RaftCallback.ACCEPTED;
    }

    private void overflow(ActiveRule rule, RoutedMessage routed, MessagePath path) {
        rule.overflowed();
        path.dropped(routed.message(), FULL);
    }

    private CompletionStage<Void> reorder(ActiveRule rule, RoutedMessage routed, MessagePath path) {
        Sequence sequence = Sequence.of(routed);
        Waiting held = new Waiting(routed, path);
        if (waiting.putIfAbsent(sequence, held) != null) {
            // An earlier message is already being held for reordering, so send this one ahead of it.
            return send(routed, path);
        }
        boolean queued = delayed.offer(
                routed.message(),
                rule.delayNanos(routed),
                () -> waiting.remove(sequence, held) ? path.send(routed.message()) : RaftCallback.ACCEPTED);
        if (!queued && waiting.remove(sequence, held)) {
            overflow(rule, routed, path);
        }
        return RaftCallback.ACCEPTED;
    }

    private CompletionStage<Void> throttle(ActiveRule rule, RoutedMessage routed, MessagePath path) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        boolean queued = delayed.offer(routed.message(), rule.throttleNanos(routed), () -> {
            // Complete the future before sending, so that a failed send cannot stall the stream forever.
            var ignored = sent.complete(null);
            return send(routed, path);
        });
        if (!queued) {
            overflow(rule, routed, path);
            return RaftCallback.ACCEPTED;
        }
        return sent;
    }

    private CompletionStage<Void> send(RoutedMessage routed, MessagePath path) {
        CompletionStage<Void> sent = path.send(routed.message());
        passed(routed);
        return sent;
    }

    /** Records that a message was forwarded. If an earlier message was being held for reordering, it is sent now. */
    public void passed(RoutedMessage routed) {
        Waiting overtaken = waiting.remove(Sequence.of(routed));
        if (overtaken != null) {
            var ignored = overtaken.path.send(overtaken.routed.message());
        }
    }

    @Override
    public void close() {
        delayed.close();
    }
}
