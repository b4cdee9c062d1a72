package dev.rafthttp.admin.api;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.nemesis.Nemesis;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.safety.SafetyWatch;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The observability and fault injection components that {@link AdminApi} exposes.
 *
 * @param tap the message tap, which also feeds the safety checker
 * @param faults the fault injector, or empty if fault injection is disabled
 * @param nemesis present if faults and safety checking are enabled, and the process sees all members
 */
public record Instruments(
        EventLog events,
        SafetyWatch safety,
        Tap tap,
        RaftObserver raft,
        PrometheusMetrics metrics,
        Optional<FaultInjector> faults,
        Optional<Nemesis> nemesis) {

    /**
     * Creates the instruments for a sidecar or relay.
     *
     * @param self the local member, or empty if the process serves all members
     */
    public static Instruments of(Experiment experiment, Optional<MemberId> self) {
        return of(experiment, self, any -> {});
    }

    /**
     * Creates the instruments with an additional message observer.
     *
     * @param observer receives every message before the tap's readers; must not block
     */
    public static Instruments of(Experiment experiment, Optional<MemberId> self, Consumer<RoutedMessage> observer) {
        EventLog events = new EventLog();
        SafetyWatch safety = new SafetyWatch(experiment, events);
        RaftObserver raft = new RaftObserver(self);
        Optional<FaultInjector> faults =
                experiment.injectsFaults() ? Optional.of(new FaultInjector()) : Optional.empty();
        Optional<Nemesis> nemesis = faults.filter(any -> self.isEmpty() && experiment.checksSafety())
                .map(injector -> new Nemesis(injector, safety, raft));
        Consumer<RoutedMessage> observers =
                nemesis.map(present -> observer.andThen(present::observe)).orElse(observer);
        return new Instruments(
                events,
                safety,
                new Tap(observers.andThen(safety::observe)),
                raft,
                new PrometheusMetrics(),
                faults,
                nemesis);
    }
}
