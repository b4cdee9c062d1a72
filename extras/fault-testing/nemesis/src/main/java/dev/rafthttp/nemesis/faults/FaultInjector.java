package dev.rafthttp.nemesis.faults;

import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.admin.extension.Interceptor;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.log.LogText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Injects faults into messages before they are encoded. If several rules match a message, only the first one that fires
 * is applied. Thread-safe and non-blocking.
 */
public final class FaultInjector implements Interceptor, AutoCloseable {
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

    /** A message that is held for reordering. Compared by identity. */
    private static final class Waiting {
        private final Supplier<CompletionStage<Void>> send;

        Waiting(Supplier<CompletionStage<Void>> send) {
            this.send = send;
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

    /** Lists the rules that can still fire as problems, because they explain what would otherwise look like one. */
    public void addTo(Diagnosis diagnosis) {
        document().rules().stream()
                .filter(rule -> rule.applied() < rule.limit().orElse(Long.MAX_VALUE))
                .forEach(rule -> diagnosis.faultRule(rule::describe));
    }

    /** Passes a message on, unless a rule fires for it. */
    @Override
    public CompletionStage<Void> intercept(Chain chain) {
        List<ActiveRule> rules = active.rules();
        if (!rules.isEmpty()) {
            String type = LogText.type(chain.message().message());
            for (ActiveRule rule : rules) {
                if (rule.fires(chain.message(), type, chain.lane())) {
                    return apply(rule, chain);
                }
            }
        }
        return overtaking(chain.message(), chain.proceed());
    }

    /** Only drop and cut rules apply to a snapshot. */
    @Override
    public Optional<Rejection> interceptSnapshot(RoutedMessage snapshot, Direction direction) {
        String type = LogText.type(snapshot.message());
        for (ActiveRule rule : active.rules()) {
            FaultAction action = rule.rule().action();
            if ((action == FaultAction.DROP || action == FaultAction.CUT)
                    && rule.fires(snapshot, type, Lane.PIPELINE)) {
                faultListener.accept(snapshot, action);
                return Optional.of(new Rejection(LOST, "snapshot dropped by fault injection (" + FaultsApi.PATH + ")"));
            }
        }
        return Optional.empty();
    }

    private CompletionStage<Void> apply(ActiveRule rule, Chain chain) {
        RoutedMessage routed = chain.message();
        faultListener.accept(routed, rule.rule().action());
        switch (rule.rule().action()) {
            case DROP -> chain.dropped(LOST);
            case CUT -> {
                chain.dropped(LOST);
                chain.cutStream(new IOException("stream closed by fault injection (" + FaultsApi.PATH + ")"));
            }
            case DUPLICATE -> {
                Supplier<CompletionStage<Void>> send = sender(chain);
                var ignored = send.get();
                return send.get();
            }
            case DELAY -> {
                if (!delayed.offer(routed.message(), rule.delayNanos(routed), sender(chain))) {
                    overflow(rule, chain);
                }
            }
            case REORDER -> {
                return reorder(rule, chain);
            }
            case THROTTLE -> {
                return throttle(rule, chain);
            }
        }
        return RaftCallback.ACCEPTED;
    }

    private static void overflow(ActiveRule rule, Chain chain) {
        rule.overflowed();
        chain.dropped(FULL);
    }

    private CompletionStage<Void> reorder(ActiveRule rule, Chain chain) {
        RoutedMessage routed = chain.message();
        Sequence sequence = Sequence.of(routed);
        Waiting held = new Waiting(chain.defer());
        if (waiting.putIfAbsent(sequence, held) != null) {
            // An earlier message is already being held for reordering, so send this one ahead of it.
            return overtaking(routed, held.send.get());
        }
        boolean queued = delayed.offer(
                routed.message(),
                rule.delayNanos(routed),
                () -> waiting.remove(sequence, held) ? held.send.get() : RaftCallback.ACCEPTED);
        if (!queued && waiting.remove(sequence, held)) {
            overflow(rule, chain);
        }
        return RaftCallback.ACCEPTED;
    }

    private CompletionStage<Void> throttle(ActiveRule rule, Chain chain) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        Supplier<CompletionStage<Void>> send = sender(chain);
        boolean queued = delayed.offer(chain.message().message(), rule.throttleNanos(chain.message()), () -> {
            // Complete the future before sending, so that a failed send cannot stall the stream forever.
            var ignored = sent.complete(null);
            return send.get();
        });
        if (!queued) {
            overflow(rule, chain);
            return RaftCallback.ACCEPTED;
        }
        return sent;
    }

    private Supplier<CompletionStage<Void>> sender(Chain chain) {
        RoutedMessage routed = chain.message();
        Supplier<CompletionStage<Void>> send = chain.defer();
        return () -> overtaking(routed, send.get());
    }

    /** Sends the message that is held for reordering, if any, behind one that has just been sent. Returns its stage. */
    private CompletionStage<Void> overtaking(RoutedMessage routed, CompletionStage<Void> sent) {
        Waiting overtaken = waiting.isEmpty() ? null : waiting.remove(Sequence.of(routed));
        if (overtaken != null) {
            var ignored = overtaken.send.get();
        }
        return sent;
    }

    @Override
    public void close() {
        delayed.close();
    }
}
