package dev.rafthttp.admin.faults;

import com.google.gson.JsonObject;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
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
import java.util.function.Function;

/**
 * Makes the faults of a plan in whole messages, before they are encoded. The first rule that hits a message decides about it.
 * Any thread. No method blocks.
 */
public final class FaultInjector implements AutoCloseable {
    /** The reason under which a message counts as dropped that is lost on purpose. */
    static final String LOST = "fault";

    /** The reason of messages for which there is no capacity while they are delayed. */
    static final String FULL = "fault_delay_full";

    private final DelayedMessages delayed = new DelayedMessages();

    /** Messages that wait until another one of their direction and group has been sent. */
    private final Map<Sequence, Waiting> waiting = new ConcurrentHashMap<>();

    private volatile Active active = Active.NONE;

    private record Active(long seed, List<ActiveRule> rules) {
        static final Active NONE = new Active(0, List.of());

        Active with(FaultPlan plan) {
            List<ActiveRule> all = new ArrayList<>(rules);
            for (FaultRule rule : plan.rules()) {
                all.add(new ActiveRule(rule, plan.seed(), all.size()));
            }
            return new Active(plan.seed(), all);
        }
    }

    private record Sequence(Direction direction, long group) {
        static Sequence of(RoutedMessage routed) {
            return new Sequence(Direction.of(routed), routed.group());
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

    /** What {@code GET /v1/faults} returns. */
    record Document(long seed, List<RuleDocument> rules) {}

    /**
     * Adds rules after the others, whose counts go on.
     *
     * @param plan as the body of {@code PUT /v1/faults}. Its seed is that of the new rules
     * @param names finds members by their names
     * @throws IllegalArgumentException naming every error, with the value and what is expected
     */
    public synchronized void add(JsonObject plan, Function<String, Optional<MemberId>> names) {
        active = active.with(FaultPlan.parse(plan, names));
    }

    /** Removes all rules. */
    public void clear() {
        set(FaultPlan.NONE);
    }

    /** Replaces all rules. Messages that are delayed already stay delayed. */
    synchronized void set(FaultPlan plan) {
        active = Active.NONE.with(plan);
    }

    Document document() {
        Active now = active;
        return new Document(
                now.seed(), now.rules().stream().map(ActiveRule::document).toList());
    }

    /**
     * Sends a message on, with a fault or without.
     *
     * @return is completed when the next message of the same stream may come
     */
    public CompletionStage<Void> pass(RoutedMessage routed, MessagePath path) {
        return fault(routed, routed.lane(), path).orElseGet(() -> send(routed, path));
    }

    /**
     * Makes a fault in a message, if a rule hits it.
     *
     * @param lane the lane on which the message came
     * @return empty if no rule hits it. The caller then sends it on
     */
    public Optional<CompletionStage<Void>> fault(RoutedMessage routed, Lane lane, MessagePath path) {
        List<ActiveRule> rules = active.rules();
        if (rules.isEmpty()) {
            return Optional.empty();
        }
        String type = MessageText.type(routed.message());
        for (ActiveRule rule : rules) {
            if (rule.hit(routed, type, lane)) {
                return Optional.of(apply(rule, routed, path));
            }
        }
        return Optional.empty();
    }

    /**
     * Whether a snapshot with its data is lost. Other faults are not made in snapshot data.
     *
     * @param path is told that it is dropped
     */
    public boolean loses(RoutedMessage snapshot, MessagePath path) {
        String type = MessageText.type(snapshot.message());
        for (ActiveRule rule : active.rules()) {
            FaultAction action = rule.rule().action();
            if ((action == FaultAction.DROP || action == FaultAction.CUT) && rule.hit(snapshot, type, Lane.PIPELINE)) {
                path.dropped(snapshot.message(), LOST);
                return true;
            }
        }
        return false;
    }

    private CompletionStage<Void> apply(ActiveRule rule, RoutedMessage routed, MessagePath path) {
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
                if (!delayed.keep(routed.message(), rule.delayNanos(routed), () -> send(routed, path))) {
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
        Waiting one = new Waiting(routed, path);
        if (waiting.putIfAbsent(sequence, one) != null) {
            // It is the next one, for which the other waits.
            return send(routed, path);
        }
        boolean isKept = delayed.keep(
                routed.message(),
                rule.delayNanos(routed),
                () -> waiting.remove(sequence, one) ? path.send(routed.message()) : RaftCallback.ACCEPTED);
        if (!isKept && waiting.remove(sequence, one)) {
            overflow(rule, routed, path);
        }
        return RaftCallback.ACCEPTED;
    }

    private CompletionStage<Void> throttle(ActiveRule rule, RoutedMessage routed, MessagePath path) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        boolean isKept = delayed.keep(routed.message(), rule.throttleNanos(routed), () -> {
            // Also after a failure, or the stream would be backpressured for ever.
            var ignored = sent.complete(null);
            return send(routed, path);
        });
        if (!isKept) {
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

    /** A message without a fault has been sent. Sends the one that had to wait for it. */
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
