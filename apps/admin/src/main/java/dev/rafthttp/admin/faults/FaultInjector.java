package dev.rafthttp.admin.faults;

import com.google.gson.JsonObject;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.json.MessageText;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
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

    /** Messages that wait until another one of their direction has been sent. */
    private final Map<Direction, Waiting> waiting = new ConcurrentHashMap<>();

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

    private static final class Waiting {
        private final Message message;
        private final MessagePath path;

        Waiting(Message message, MessagePath path) {
            this.message = message;
            this.path = path;
        }
    }

    /** What {@code GET /v1/faults} answers. */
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
    public CompletionStage<Void> pass(Message message, MessagePath path) {
        return fault(message, Lane.of(message.getType()), path).orElseGet(() -> send(message, path));
    }

    /**
     * Makes a fault in a message, if a rule hits it.
     *
     * @param lane the lane on which the message came
     * @return empty if no rule hits it. The caller then sends it on
     */
    public Optional<CompletionStage<Void>> fault(Message message, Lane lane, MessagePath path) {
        List<ActiveRule> rules = active.rules();
        if (rules.isEmpty()) {
            return Optional.empty();
        }
        String type = MessageText.type(message);
        for (ActiveRule rule : rules) {
            OptionalLong hit = rule.hit(message, type, lane);
            if (hit.isPresent()) {
                return Optional.of(apply(rule, hit.getAsLong(), message, path));
            }
        }
        return Optional.empty();
    }

    /**
     * Whether a snapshot with its data is lost. Other faults are not made in snapshot data.
     *
     * @param path is told that it is dropped
     */
    public boolean loses(Message snapshot, MessagePath path) {
        String type = MessageText.type(snapshot);
        for (ActiveRule rule : active.rules()) {
            FaultAction action = rule.rule().action();
            if ((action == FaultAction.DROP || action == FaultAction.CUT)
                    && rule.hit(snapshot, type, Lane.PIPELINE).isPresent()) {
                path.dropped(snapshot, LOST);
                return true;
            }
        }
        return false;
    }

    private CompletionStage<Void> apply(ActiveRule rule, long n, Message message, MessagePath path) {
        switch (rule.rule().action()) {
            case DROP -> path.dropped(message, LOST);
            case CUT -> {
                path.dropped(message, LOST);
                path.cut(message);
            }
            case DUPLICATE -> {
                var ignored = send(message, path);
                return send(message, path);
            }
            case DELAY -> {
                if (!delayed.keep(message, rule.delayNanos(message, n), () -> send(message, path))) {
                    overflow(rule, message, path);
                }
            }
            case REORDER -> {
                return reorder(rule, n, message, path);
            }
            case THROTTLE -> {
                return throttle(rule, message, path);
            }
        }
        return RaftCallback.TAKEN;
    }

    private void overflow(ActiveRule rule, Message message, MessagePath path) {
        rule.overflowed();
        path.dropped(message, FULL);
    }

    private CompletionStage<Void> reorder(ActiveRule rule, long n, Message message, MessagePath path) {
        Direction direction = Direction.of(message);
        Waiting one = new Waiting(message, path);
        if (waiting.putIfAbsent(direction, one) != null) {
            // It is the next one, for which the other waits.
            return send(message, path);
        }
        boolean isKept = delayed.keep(
                message,
                rule.delayNanos(message, n),
                () -> waiting.remove(direction, one) ? path.send(message) : RaftCallback.TAKEN);
        if (!isKept && waiting.remove(direction, one)) {
            overflow(rule, message, path);
        }
        return RaftCallback.TAKEN;
    }

    private CompletionStage<Void> throttle(ActiveRule rule, Message message, MessagePath path) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        boolean isKept = delayed.keep(message, rule.throttleNanos(message), () -> {
            // Also after a failure, or the stream would be backpressured for ever.
            var ignored = sent.complete(null);
            return send(message, path);
        });
        if (!isKept) {
            overflow(rule, message, path);
            return RaftCallback.TAKEN;
        }
        return sent;
    }

    private CompletionStage<Void> send(Message message, MessagePath path) {
        CompletionStage<Void> sent = path.send(message);
        passed(message);
        return sent;
    }

    /** A message without a fault has been sent. Sends the one that had to wait for it. */
    public void passed(Message message) {
        Waiting overtaken = waiting.remove(Direction.of(message));
        if (overtaken != null) {
            var ignored = overtaken.path.send(overtaken.message);
        }
    }

    @Override
    public void close() {
        delayed.close();
    }

    @Override
    public String toString() {
        return "faults of " + active.rules().size() + " rules, " + delayed;
    }
}
