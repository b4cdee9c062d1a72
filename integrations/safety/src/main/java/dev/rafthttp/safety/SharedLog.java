package dev.rafthttp.safety;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What leaders have shown of their logs. For each index the entry of the newest leader is kept, or the committed entry if
 * one is known. Guarded by the checker.
 *
 * <p>Memory grows with the log up to a limit: 16 bytes per entry. The entries are in segments, and an old
 * segment becomes the new one.
 */
final class SharedLog {

    /** In the place of a term that is not known. */
    static final long UNKNOWN = -1;

    /** More than any Raft group has members. */
    private static final int MAX_RECEIVERS = 64;

    /** An entry in the log of a leader, as a message shows it. */
    record Shown(Term leader, Seen seen, long index, long term, int checksum, long previousTerm) {}

    /**
     * What an entry usually has in common with the one before it.
     *
     * @param leader the newest that has shown it, or the one in whose term it was known to be committed first
     * @param seen the first message of its kind that showed an entry of this origin; each entry has its own time
     */
    record Origin(Term leader, long term, long previousTerm, Seen seen) {
        boolean isOf(Shown entry, long itsPreviousTerm) {
            return leader == entry.leader()
                    && term == entry.term()
                    && previousTerm == itsPreviousTerm
                    && seen.type() == entry.seen().type()
                    && seen.from() == entry.seen().from();
        }

        boolean isCommitted(long index) {
            return index <= leader.commit();
        }
    }

    /** The entries of consecutive indexes. */
    private static final class Segment {
        private long number;

        /** Null for an entry that is not known. */
        private final @Nullable Origin[] origins;

        private final int[] checksums;

        /** When the message was seen that showed it. */
        private final long[] timesMillis;

        Segment(long number, int size) {
            this.number = number;
            origins = new @Nullable Origin[size];
            checksums = new int[size];
            timesMillis = new long[size];
        }

        void becomes(long newNumber) {
            Arrays.fill(origins, null);
            number = newNumber;
        }
    }

    private final Violations violations;
    private final int segmentSize;
    private final @Nullable Segment[] ring;

    /** By receiver, the origin of the last entry that was new. Sharing it keeps an entry at 16 bytes. */
    private final Map<Long, Origin> recentOrigins = new HashMap<>();

    /** Nearly all entries are in the segment of the entry before. To find another one takes a division. */
    private @Nullable Segment latest;

    /** @param entries how many of the newest entries to keep at least */
    SharedLog(Violations violations, int entries, int segmentSize) {
        this.violations = violations;
        this.segmentSize = segmentSize;
        ring = new @Nullable Segment[(entries + segmentSize - 1) / segmentSize + 1];
    }

    /** A leader has shown an entry of its log. */
    void shows(Shown entry) {
        Segment segment = segment(entry.index());
        if (segment == null) {
            return;
        }
        int at = (int) (entry.index() % segmentSize);
        Origin known = segment.origins[at];
        if (known == null) {
            keep(segment, at, entry);
        } else if (known.term() == entry.term()) {
            same(segment, at, known, entry);
        } else {
            different(segment, at, known, entry);
        }
    }

    private void keep(Segment segment, int at, Shown entry) {
        segment.origins[at] = origin(entry, entry.previousTerm());
        segment.checksums[at] = entry.checksum();
        segment.timesMillis[at] = entry.seen().timeMillis();
    }

    private Origin origin(Shown entry, long previousTerm) {
        Origin origin = recentOrigins.get(entry.seen().to());
        if (origin == null || !origin.isOf(entry, previousTerm)) {
            if (recentOrigins.size() == MAX_RECEIVERS) {
                recentOrigins.clear();
            }
            origin = new Origin(entry.leader(), entry.term(), previousTerm, entry.seen());
            recentOrigins.put(entry.seen().to(), origin);
        }
        return origin;
    }

    /** The segment of an index, or null if it is older than what is kept. */
    private @Nullable Segment segment(long index) {
        long number = index / segmentSize;
        Segment known = latest;
        if (known != null && known.number == number) {
            return known;
        }
        int slot = (int) (number % ring.length);
        Segment segment = ring[slot];
        if (segment == null) {
            segment = new Segment(number, segmentSize);
            ring[slot] = segment;
        } else if (segment.number < number) {
            segment.becomes(number);
        }
        if (segment.number != number) {
            return null;
        }
        latest = segment;
        return segment;
    }

    /** Two leaders, or one leader twice, have an entry with the same index and term. */
    private void same(Segment segment, int at, Origin known, Shown entry) {
        int checksum = segment.checksums[at];
        if (checksum == EntryChecksum.UNKNOWN) {
            segment.checksums[at] = entry.checksum();
        } else if (entry.checksum() != EntryChecksum.UNKNOWN && entry.checksum() != checksum) {
            violated(
                    SafetyProperty.LOG_MATCHING,
                    segment.timesMillis[at],
                    known,
                    entry,
                    "entry " + entry.index() + " of term " + entry.term() + " has different contents",
                    "its contents have the checksum " + Integer.toHexString(checksum),
                    "its contents have the checksum " + Integer.toHexString(entry.checksum()));
        }
        long previousTerm = known.previousTerm();
        if (previousTerm == UNKNOWN) {
            previousTerm = entry.previousTerm();
        } else if (entry.previousTerm() != UNKNOWN && entry.previousTerm() != previousTerm) {
            violated(
                    SafetyProperty.LOG_MATCHING,
                    segment.timesMillis[at],
                    known,
                    entry,
                    "different entries are before entry " + entry.index() + " of term " + entry.term(),
                    "the entry before it has term " + previousTerm,
                    "the entry before it has term " + entry.previousTerm());
        }
        if (entry.leader().number() > known.leader().number() && !known.isCommitted(entry.index())) {
            segment.origins[at] = origin(entry, previousTerm);
            segment.timesMillis[at] = entry.seen().timeMillis();
        } else if (previousTerm != known.previousTerm()) {
            segment.origins[at] = new Origin(known.leader(), known.term(), previousTerm, known.seen());
        }
    }

    /** A leader has an entry of another term than the one that is kept. */
    private void different(Segment segment, int at, Origin known, Shown entry) {
        long knownMillis = segment.timesMillis[at];
        long leaderTerm = entry.leader().number();
        long knownLeaderTerm = known.leader().number();
        if (known.isCommitted(entry.index())) {
            if (leaderTerm >= knownLeaderTerm) {
                isNotKept(knownMillis, known, entry, known.term(), knownLeaderTerm);
            }
        } else if (leaderTerm == knownLeaderTerm) {
            violated(
                    SafetyProperty.LEADER_APPEND_ONLY,
                    knownMillis,
                    known,
                    entry,
                    "the leader of term " + leaderTerm + " changed entry " + entry.index() + " of its own log",
                    "the entry has term " + known.term(),
                    "the entry has term " + entry.term());
        } else if (leaderTerm > knownLeaderTerm) {
            keep(segment, at, entry);
        } else if (entry.index() <= entry.leader().commit()) {
            isNotKept(knownMillis, known, entry, entry.term(), leaderTerm);
        }
    }

    private void isNotKept(long knownMillis, Origin known, Shown entry, long committed, long since) {
        violated(
                SafetyProperty.LEADER_COMPLETENESS,
                knownMillis,
                known,
                entry,
                "entry " + entry.index() + " of term " + committed + " is committed since term " + since
                        + ", and the leader of term "
                        + Math.max(known.leader().number(), entry.leader().number())
                        + " has another entry",
                "entry " + entry.index() + " has term " + known.term(),
                "entry " + entry.index() + " has term " + entry.term());
    }

    private void violated(
            SafetyProperty property,
            long knownMillis,
            Origin known,
            Shown entry,
            String what,
            String before,
            String now) {
        Seen like = known.seen();
        Seen first = new Seen(knownMillis, like.type(), like.from(), like.to(), like.term());
        violations.add(
                property,
                entry.leader().number(),
                entry.seen().from(),
                what,
                first.says(before),
                entry.seen().says(now));
    }
}
