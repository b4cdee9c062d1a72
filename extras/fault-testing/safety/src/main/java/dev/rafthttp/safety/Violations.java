package dev.rafthttp.safety;

import dev.rafthttp.Envelope;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects and deduplicates violations. One violation can show up in many messages, for example in every heartbeat of a
 * second leader. Each combination of group, property, term and member is therefore counted only once. Guarded by the
 * checker's lock.
 */
final class Violations {
    /** The maximum number of violations to retain. The earliest are kept, because they usually cause the later ones. */
    static final int MAX_KEPT = 100;

    /** Bounds the deduplication set. Beyond this size, duplicates may be counted again. */
    private static final int MAX_SUBJECTS = 10_000;

    private record Subject(long group, SafetyProperty property, long term, long member) {}

    private final Set<Subject> subjects = new HashSet<>();
    private final List<SafetyViolation> kept = new ArrayList<>();
    private List<SafetyViolation> pending = List.of();
    private long count;
    private long group;

    /** Sets the group for subsequently added violations. */
    void enterGroup(long id) {
        group = id;
    }

    /**
     * Adds a violation unless it is a duplicate.
     *
     * @param member the offending member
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
                property, group, group == Envelope.NO_GROUP ? description : inGroup(description), first, second);
        if (kept.size() < MAX_KEPT) {
            kept.add(violation);
        }
        List<SafetyViolation> more = new ArrayList<>(pending);
        more.add(violation);
        pending = more;
    }

    /** A group's messages name replicas, whose IDs need not be those of the members that host them. */
    private String inGroup(String description) {
        return "in group " + Long.toUnsignedString(group) + ", " + description.replace("member ", "replica ");
    }

    /** Returns the violations added since the last call. */
    List<SafetyViolation> drainPending() {
        List<SafetyViolation> drained = pending;
        pending = List.of();
        return drained;
    }

    long count() {
        return count;
    }

    List<SafetyViolation> earliest() {
        return List.copyOf(kept);
    }

    SafetyReport report(long messages, long checked, long skipped) {
        return new SafetyReport(messages, checked, skipped, count, earliest());
    }
}
