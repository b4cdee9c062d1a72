package dev.rafthttp.nemesis.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.faults.FaultAction;
import dev.rafthttp.nemesis.safety.SafetyWatch;
import dev.rafthttp.nemesis.trace.TraceRecord;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;

/** Passes each event to the trace and then to the checkers, in the same order. Thread-safe and non-blocking. */
final class Recorder {
    /** The trace ends this many events after a violation, so that later ones cannot displace its evidence. */
    private static final int EVENTS_AFTER_VIOLATION = 100;

    private final Trace trace;
    private final SafetyWatch safety;
    private final Findings findings;
    private volatile boolean isStarted;

    @GuardedBy("this") private long eventsAfterViolation;

    Recorder(Trace trace, SafetyWatch safety, Findings findings) {
        this.trace = trace;
        this.safety = safety;
        this.findings = findings;
    }

    void start() {
        isStarted = true;
    }

    void record(TraceRecord.Event event) {
        if (!isStarted) {
            safety.observe(event);
            return;
        }
        synchronized (this) {
            eventsAfterViolation = findings.first().isPresent() ? eventsAfterViolation + 1 : 0;
            if (eventsAfterViolation <= EVENTS_AFTER_VIOLATION) {
                trace.add(event);
            } else {
                trace.skip();
            }
            safety.observe(event);
        }
    }

    /** Records a delivery without its data, which the record of the sent message already has. */
    void recordDelivery(RoutedMessage routed) {
        Message.Builder message = routed.message().toBuilder();
        message.getEntriesBuilderList().forEach(Entry.Builder::clearData);
        if (message.hasSnapshot()) {
            message.getSnapshotBuilder().clearData();
        }
        record(new TraceRecord.Delivered(
                System.currentTimeMillis(),
                new RoutedMessage(routed.group(), routed.from(), routed.to(), message.build())));
    }

    synchronized void recordRepeat(RoutedMessage routed) {
        if (eventsAfterViolation <= EVENTS_AFTER_VIOLATION) {
            trace.markRepeat(routed, System.currentTimeMillis());
        }
    }

    synchronized void recordFault(RoutedMessage routed, FaultAction action) {
        if (isStarted && eventsAfterViolation <= EVENTS_AFTER_VIOLATION) {
            trace.markFault(routed.message(), action.label());
        }
    }
}
