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
 * What observes and disturbs the traffic of a sidecar or relay. {@link AdminApi} serves it.
 *
 * @param tap also shows each message to the safety checker
 * @param faults empty unless faults are enabled
 */
public record Instruments(
        EventLog events,
        SafetyWatch safety,
        Tap tap,
        RaftObserver raft,
        PrometheusMetrics metrics,
        Optional<FaultInjector> faults) {

    /**
     * Creates the instruments of a process.
     *
     * @param self the member beside this process; empty if the process stands between all members
     */
    public static Instruments of(Experiment experiment, Optional<MemberId> self) {
        return of(experiment, self, any -> {});
    }

    /**
     * Creates the instruments, with a further observer of messages.
     *
     * @param watch sees every message before the tap's readers do, and must not block
     */
    public static Instruments of(Experiment experiment, Optional<MemberId> self, Consumer<RoutedMessage> watch) {
        EventLog events = new EventLog();
        SafetyWatch safety = new SafetyWatch(experiment, events);
        return new Instruments(
                events,
                safety,
                new Tap(watch.andThen(safety::saw)),
                new RaftObserver(self),
                new PrometheusMetrics(),
                experiment.makesFaults() ? Optional.of(new FaultInjector()) : Optional.empty());
    }
}
