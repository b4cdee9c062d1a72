package dev.rafthttp.nemesis.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyViolation;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The safety violations that fail a test: those since the checker's last reset, unless it ignores them. Thread-safe.
 */
final class Findings {
    /** In the order of detection. One per property suffices, and many of an ignored one cannot displace it. */
    @GuardedBy("this") private final Map<SafetyProperty, SafetyViolation> firstByProperty = new LinkedHashMap<>();

    @GuardedBy("this") private final Set<SafetyViolation> reported = new HashSet<>();

    @GuardedBy("this") private final Set<SafetyProperty> ignored = EnumSet.noneOf(SafetyProperty.class);

    synchronized void add(SafetyViolation violation) {
        firstByProperty.putIfAbsent(violation.property(), violation);
    }

    synchronized void reset() {
        firstByProperty.clear();
        reported.clear();
    }

    synchronized void ignore(SafetyProperty property) {
        ignored.add(property);
    }

    synchronized Set<SafetyProperty> ignored() {
        return EnumSet.copyOf(ignored);
    }

    /** Returns the earliest violation, which usually causes the later ones. */
    @SuppressWarnings("GuardedBy") // The stream runs with the lock held.
    synchronized Optional<SafetyViolation> first() {
        return firstByProperty.values().stream()
                .filter(each -> !ignored.contains(each.property()))
                .findFirst();
    }

    /** Returns false if the violation has been reported before. */
    synchronized boolean markReported(SafetyViolation violation) {
        return reported.add(violation);
    }
}
