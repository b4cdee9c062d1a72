package dev.rafthttp.admin.api;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.json.RoutedMessage;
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
 */
public record Instruments(
        EventLog events,
        SafetyWatch safety,
        Tap tap,
        RaftObserver raft,
        PrometheusMetrics metrics,
        Optional<FaultInjector> faults) {

    /**
     * Creates the instruments for a sidecar or relay.
     *
     * @param self the local member, or empty if the process is a relay for all members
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
        return new Instruments(
                events,
                safety,
                new Tap(observer.andThen(safety::observe)),
                new RaftObserver(self),
                new PrometheusMetrics(),
                experiment.injectsFaults() ? Optional.of(new FaultInjector()) : Optional.empty());
    }
}
