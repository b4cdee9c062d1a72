package dev.rafthttp.cli.check;

import dev.rafthttp.MemberId;
import dev.rafthttp.nemesis.trace.TraceRecord;
import dev.rafthttp.nemesis.trace.TraceRecord.Header;
import dev.rafthttp.nemesis.trace.TraceRecord.Sent;
import dev.rafthttp.safety.HistoryChecker;
import dev.rafthttp.safety.SafetyChecker;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyViolation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Repeats a test cluster's history checks on one trace file. A missing event could be the one that justified a message,
 * so the findings count only if the file turns out to be complete. Not thread-safe.
 */
final class HistoryReplay {
    /** The first violation of each property. Later ones usually follow from it. */
    private final Map<SafetyProperty, SafetyViolation> violations = new LinkedHashMap<>();

    private HistoryChecker checker = checkerOf(Set.of());
    private OptionalLong expectedEvents = OptionalLong.empty();
    private long events;
    private boolean isHistory;

    private HistoryChecker checkerOf(Set<MemberId> members) {
        return new HistoryChecker(members, violation -> violations.putIfAbsent(violation.property(), violation));
    }

    /** Also passes the record to the checker of messages, which serves all files. */
    void add(TraceRecord record, SafetyChecker messages) {
        if (record instanceof Header header && header.events().isPresent()) {
            isHistory = true;
            expectedEvents = header.events();
            checker = checkerOf(header.names().keySet());
        } else if (record instanceof TraceRecord.Event event) {
            isHistory |= !(event instanceof Sent);
            events++;
            event.passTo(messages, checker);
        }
    }

    /** Returns what the file lacks, or empty if it is complete or was not written by a test cluster. */
    Optional<String> gap() {
        if (!isHistory || expectedEvents.equals(OptionalLong.of(events))) {
            return Optional.empty();
        }
        return Optional.of(
                expectedEvents.isEmpty()
                        ? "it has no header"
                        : "it has " + events + " of " + expectedEvents.getAsLong() + " events");
    }

    /** Returns the violations that the file proves. Two digests contradict each other whatever else is missing. */
    List<SafetyViolation> violations() {
        return violations.values().stream()
                .filter(each -> gap().isEmpty() || each.property() == SafetyProperty.STATE_MACHINE_SAFETY)
                .toList();
    }

    /** Describes which rules were evaluated, if the file is a complete history. */
    Optional<String> coverage() {
        return isHistory && gap().isEmpty() ? Optional.of(checker.report().coverage()) : Optional.empty();
    }
}
