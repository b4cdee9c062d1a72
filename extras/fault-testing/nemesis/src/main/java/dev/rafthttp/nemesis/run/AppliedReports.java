package dev.rafthttp.nemesis.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Who has reported applied entries during a run's final recovery. Reports may be late or repeated, so their order means
 * nothing. Thread-safe.
 */
final class AppliedReports {

    /** The name under which a test turns the rule off. */
    static final String PROPERTY = "state-machine-progress";

    @GuardedBy("this") private final Set<MemberId> reporters = new HashSet<>();

    /** The lowest new entry that each member has reported. */
    @GuardedBy("this") private final Map<MemberId, Long> firstNew = new HashMap<>();

    @GuardedBy("this") private long lastOldIndex = Long.MAX_VALUE;

    private volatile boolean isUsed;
    private volatile boolean isIgnored;
    private volatile boolean isIncomplete;

    record Report(MemberId member, long index) {}

    synchronized void add(MemberId member, long index) {
        isUsed = true;
        reporters.add(member);
        if (index > lastOldIndex) {
            firstNew.merge(member, index, Math::min);
        }
    }

    /** Forgets all reports, and regards the entries after an index as new. */
    synchronized void begin(long lastIndex) {
        reporters.clear();
        firstNew.clear();
        lastOldIndex = lastIndex;
    }

    synchronized boolean hasReported(MemberId member) {
        return reporters.contains(member);
    }

    /** Returns the report of the lowest new entry. */
    synchronized Optional<Report> firstNew() {
        return firstNew.entrySet().stream()
                .min(Map.Entry.comparingByValue())
                .map(first -> new Report(first.getKey(), first.getValue()));
    }

    /** Returns whether the test reports applied entries at all, and has not turned the rule off. */
    boolean areRequired() {
        return isUsed && !isIgnored;
    }

    void ignore() {
        isIgnored = true;
    }

    boolean isIgnored() {
        return isIgnored;
    }

    /** Records that a report has been lost. */
    void markIncomplete() {
        isIncomplete = true;
    }

    boolean isIncomplete() {
        return isIncomplete;
    }
}
