package dev.rafthttp.admin.api;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.extension.Extension;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.raft.RaftReporter;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import java.util.Optional;

/**
 * The observers that a sidecar, a relay or an embedded transport feeds, and that {@link AdminApi} exposes.
 *
 * @param isShared whether they observe all members of the cluster, and therefore each message only at its sender
 */
public record Instruments(
        boolean isShared,
        EventLog events,
        Tap tap,
        RaftObserver raft,
        RaftReporter reporter,
        PrometheusMetrics metrics,
        Extension extension) {

    /**
     * Creates instruments without an extension.
     *
     * @param self the local member, or empty if the process serves all members
     */
    public static Instruments of(Optional<MemberId> self) {
        return of(self, MemoryBudget.ofProcess());
    }

    /** Creates instruments whose tap charges a budget for the messages that wait for a reader. */
    public static Instruments of(Optional<MemberId> self, MemoryBudget budget) {
        EventLog events = new EventLog();
        RaftObserver raft = new RaftObserver(self);
        return new Instruments(
                self.isEmpty(),
                events,
                new Tap(budget),
                raft,
                new RaftReporter(raft, events),
                new PrometheusMetrics(),
                Extension.NONE);
    }

    /** Returns the same instruments with another extension. */
    public Instruments with(Extension other) {
        return new Instruments(isShared, events, tap, raft, reporter, metrics, other);
    }
}
