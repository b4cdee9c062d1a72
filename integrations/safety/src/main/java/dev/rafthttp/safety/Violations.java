package dev.rafthttp.safety;

import dev.rafthttp.Envelope;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The violations that were found. After a violation many messages repeat it: a second leader sends heartbeats for as long
 * as it lives. Each combination of group, property, term and member therefore counts once. Guarded by the checker.
 */
final class Violations {
    /** The first violations explain the later ones. */
    static final int MAX_KEPT = 100;

    /** Beyond this number, repetitions are counted again. */
    private static final int MAX_SUBJECTS = 10_000;

    private record Subject(long group, SafetyProperty property, long term, long member) {}

    private final Set<Subject> subjects = new HashSet<>();
    private final List<SafetyViolation> kept = new ArrayList<>();
    private List<SafetyViolation> fresh = List.of();
    private long count;
    private long group;

    /** The violations that are added from now on are in this group. */
    void enterGroup(long id) {
        group = id;
    }

    /**
     * Adds a violation.
     *
     * @param member whose violation it is
     */
    void add(
            SafetyProperty property,
            long term,
            long member,
            String description,
            Observation first,
            Observation second) {
        Subject subject = new Subject(group, property, term, member);
        if (subjects.contains(subject)) {
            return;
        }
        if (subjects.size() < MAX_SUBJECTS) {
            subjects.add(subject);
        }
        count++;
        SafetyViolation violation = new SafetyViolation(
                property,
                group,
                group == Envelope.NO_GROUP
                        ? description
                        : "in group " + Long.toUnsignedString(group) + ", " + description,
                first,
                second);
        if (kept.size() < MAX_KEPT) {
            kept.add(violation);
        }
        List<SafetyViolation> more = new ArrayList<>(fresh);
        more.add(violation);
        fresh = more;
    }

    /** The violations since the last call. */
    List<SafetyViolation> takeFresh() {
        List<SafetyViolation> taken = fresh;
        fresh = List.of();
        return taken;
    }

    SafetyReport report(long messages) {
        return new SafetyReport(messages, count, List.copyOf(kept));
    }
}
