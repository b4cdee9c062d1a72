package dev.rafthttp.safety;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The Raft log as reconstructed from the leaders' messages. Each index holds the committed entry if that is known, and
 * otherwise the entry sent by the most recent leader. Guarded by the checker's lock.
 *
 * <p>Entries use 16 bytes each and are stored in a bounded ring of lazily allocated segments. That size
 * assumes that entries share their {@link Origin}, so the number of distinct origins is limited as well.
 */
final class SharedLog {

    /** Sentinel for an unknown term. */
    static final long UNKNOWN = -1;

    /** The size limit for the origin cache, well above any realistic Raft group size. */
    private static final int MAX_RECEIVERS = 64;

    /** A leader's log entry, as observed in a message. */
    record ObservedEntry(TermCommit leader, Seen seen, long index, long term, int checksum, long previousTerm) {}

    /** Entry metadata that consecutive entries usually share. */
    private static final class Origin {
        /**
         * The most recent leader that sent the entry. For a committed entry, the leader at the time when the entry was
         * first known to be committed.
         */
        private final TermCommit leader;

        private final long term;
        private final long previousTerm;

        /** The first message that contained an entry with this origin. Timestamps are stored per entry. */
        private final Seen seen;

        /** The number of entries with this origin. */
        private int references;

        Origin(TermCommit leader, long term, long previousTerm, Seen seen) {
            this.leader = leader;
            this.term = term;
            this.previousTerm = previousTerm;
            this.seen = seen;
        }

        boolean matches(ObservedEntry entry, long entryPreviousTerm) {
            return leader == entry.leader()
                    && term == entry.term()
                    && previousTerm == entryPreviousTerm
                    && seen.type() == entry.seen().type()
                    && seen.from() == entry.seen().from();
        }

        boolean isCommitted(long index) {
            return index <= leader.commit();
        }
    }

    /** A fixed-size range of consecutive entries. */
    private static final class Segment {
        private long number;

        /** The origin of each entry, or null if the entry has not been observed. */
        private final @Nullable Origin[] origins;

        private final int[] checksums;

        /** The observation time of each entry. */
        private final long[] timesMillis;

        Segment(long number, int size) {
            this.number = number;
            origins = new @Nullable Origin[size];
            checksums = new int[size];
            timesMillis = new long[size];
        }
    }

    private final Violations violations;
    private final int segmentSize;
    private final int maxOrigins;
    private final @Nullable Segment[] ring;

    /**
     * The most recent origin for each receiver. Consecutive entries share one origin object, which keeps the memory use
     * at 16 bytes per entry.
     */
    private final Map<Long, Origin> recentOrigins = new HashMap<>();

    /** Caches the last segment used, which almost always contains the next entry. */
    private @Nullable Segment latest;

    /** The number of distinct origins in the ring. */
    private int originCount;

    private int segmentCount;

    /**
     * @param entries the minimum number of recent entries to retain, unless the number of distinct origins exceeds
     *     {@code maxOrigins}
     */
    SharedLog(Violations violations, int entries, int segmentSize, int maxOrigins) {
        this.violations = violations;
        this.segmentSize = segmentSize;
        this.maxOrigins = maxOrigins;
        ring = new @Nullable Segment[(entries + segmentSize - 1) / segmentSize + 1];
    }

    /** Returns the estimated heap size. An origin's size includes its message header and commit index. */
    long heapBytes() {
        return (segmentCount * (80 + (16L * segmentSize))) + (120L * originCount) + (190L * recentOrigins.size());
    }

    /** Records an entry from a leader's log and checks it against the known entry at that index. */
    void record(ObservedEntry entry) {
        Segment segment = segment(entry.index());
        if (segment == null) {
            return;
        }
        int at = (int) (entry.index() % segmentSize);
        Origin known = segment.origins[at];
        if (known == null) {
            store(segment, at, entry);
        } else if (entry.leader().isShared() && entry.leader() != known.leader) {
            checkSharedTerm(segment, at, known, entry);
        } else if (known.term == entry.term()) {
            checkSameTerm(segment, at, known, entry);
        } else {
            checkDifferentTerm(segment, at, known, entry);
        }
        if (originCount > maxOrigins) {
            evictOldestSegments();
        }
    }

    /**
     * Evicts the oldest segments until the origin count falls to half of its limit. Evicting in bulk amortizes the cost
     * over many entries.
     */
    private void evictOldestSegments() {
        List<Segment> segments = new ArrayList<>();
        for (Segment segment : ring) {
            if (segment != null) {
                segments.add(segment);
            }
        }
        segments.sort(Comparator.comparingLong(segment -> segment.number));
        for (int i = 0; originCount > maxOrigins / 2; i++) {
            clear(segments.get(i));
        }
    }

    private void clear(Segment segment) {
        for (int at = 0; at < segmentSize; at++) {
            setOrigin(segment, at, null);
        }
    }

    private void setOrigin(Segment segment, int at, @Nullable Origin origin) {
        Origin replaced = segment.origins[at];
        segment.origins[at] = origin;
        if (origin != null && origin.references++ == 0) {
            originCount++;
        }
        if (replaced != null && --replaced.references == 0) {
            originCount--;
        }
    }

    private void store(Segment segment, int at, ObservedEntry entry) {
        setOrigin(segment, at, origin(entry, entry.previousTerm()));
        segment.checksums[at] = entry.checksum();
        segment.timesMillis[at] = entry.seen().timeMillis();
    }

    private Origin origin(ObservedEntry entry, long previousTerm) {
        Origin origin = recentOrigins.get(entry.seen().to());
        if (origin == null || !origin.matches(entry, previousTerm)) {
            if (recentOrigins.size() == MAX_RECEIVERS) {
                recentOrigins.clear();
            }
            origin = new Origin(entry.leader(), entry.term(), previousTerm, entry.seen());
            recentOrigins.put(entry.seen().to(), origin);
        }
        return origin;
    }

    /** Returns the segment for an index, or null if the index has been evicted. */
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
            segmentCount++;
        } else if (segment.number < number) {
            clear(segment);
            segment.number = number;
        }
        if (segment.number != number) {
            return null;
        }
        latest = segment;
        return segment;
    }

    /** Checks an entry with the same index and term as the known entry. */
    private void checkSameTerm(Segment segment, int at, Origin known, ObservedEntry entry) {
        int checksum = segment.checksums[at];
        if (checksum == EntryChecksum.UNKNOWN) {
            segment.checksums[at] = entry.checksum();
        } else if (entry.checksum() != EntryChecksum.UNKNOWN && entry.checksum() != checksum) {
            violated(
                    SafetyProperty.LOG_MATCHING,
                    segment.timesMillis[at],
                    known,
                    entry,
                    "conflicting contents for entry " + entry.index() + " in term " + entry.term(),
                    describeContents(checksum),
                    describeContents(entry.checksum()));
        }
        long previousTerm = known.previousTerm;
        if (previousTerm == UNKNOWN) {
            previousTerm = entry.previousTerm();
        } else if (entry.previousTerm() != UNKNOWN && entry.previousTerm() != previousTerm) {
            violated(
                    SafetyProperty.LOG_MATCHING,
                    segment.timesMillis[at],
                    known,
                    entry,
                    "logs diverge before entry " + entry.index() + " (term " + entry.term() + ")",
                    "previous entry has term " + previousTerm,
                    "previous entry has term " + entry.previousTerm());
        }
        if (entry.leader().number() > known.leader.number() && !known.isCommitted(entry.index())) {
            setOrigin(segment, at, origin(entry, previousTerm));
            segment.timesMillis[at] = entry.seen().timeMillis();
        } else if (previousTerm != known.previousTerm) {
            setOrigin(segment, at, new Origin(known.leader, known.term, previousTerm, known.seen));
        }
    }

    private static String describeContents(int checksum) {
        return checksum == EntryChecksum.EMPTY
                ? "entry has no data; if the recipient is a witness, " + SafetyChecker.seeGuide("Witnesses")
                : "entry has checksum " + Integer.toHexString(checksum);
    }

    /** Checks an entry whose term differs from that of the known entry. */
    private void checkDifferentTerm(Segment segment, int at, Origin known, ObservedEntry entry) {
        long knownMillis = segment.timesMillis[at];
        long leaderTerm = entry.leader().number();
        long knownLeaderTerm = known.leader.number();
        if (known.isCommitted(entry.index())) {
            if (leaderTerm >= knownLeaderTerm) {
                reportLostEntry(knownMillis, known, entry, known.term, knownLeaderTerm);
            }
        } else if (leaderTerm == knownLeaderTerm) {
            violated(
                    SafetyProperty.LEADER_APPEND_ONLY,
                    knownMillis,
                    known,
                    entry,
                    "the leader of term " + leaderTerm + " changed entry " + entry.index() + " in its own log",
                    "entry has term " + known.term,
                    "entry has term " + entry.term());
        } else if (leaderTerm > knownLeaderTerm) {
            store(segment, at, entry);
        } else if (entry.index() <= entry.leader().commit()) {
            reportLostEntry(knownMillis, known, entry, entry.term(), leaderTerm);
        }
    }

    /**
     * Checks an entry from another leader if a term can have several. An index and a term then do not identify an
     * entry, and the order of a term's leaders is unknown.
     */
    private void checkSharedTerm(Segment segment, int at, Origin known, ObservedEntry entry) {
        int checksum = segment.checksums[at];
        boolean hasChecksums = checksum != EntryChecksum.UNKNOWN && entry.checksum() != EntryChecksum.UNKNOWN;
        boolean conflicts = known.term != entry.term() || (hasChecksums && checksum != entry.checksum());
        boolean isCommitted = entry.index() <= entry.leader().commit();
        long leaderTerm = entry.leader().number();
        if (known.isCommitted(entry.index())) {
            if (conflicts && (isCommitted || leaderTerm > known.leader.number())) {
                reportLostEntry(segment.timesMillis[at], known, entry, known.term, known.leader.number());
            }
        } else if (leaderTerm >= known.leader.number()) {
            store(segment, at, entry);
        } else if (conflicts && isCommitted) {
            reportLostEntry(segment.timesMillis[at], known, entry, entry.term(), leaderTerm);
        }
    }

    private void reportLostEntry(long knownMillis, Origin known, ObservedEntry entry, long committed, long since) {
        violated(
                SafetyProperty.LEADER_COMPLETENESS,
                knownMillis,
                known,
                entry,
                "entry " + entry.index() + " (term " + committed + ") was committed in term " + since
                        + " or earlier, but the leader of term "
                        + Math.max(known.leader.number(), entry.leader().number())
                        + " has a conflicting entry",
                "entry " + entry.index() + " has term " + known.term,
                "entry " + entry.index() + " has term " + entry.term());
    }

    private void violated(
            SafetyProperty property,
            long knownMillis,
            Origin known,
            ObservedEntry entry,
            String description,
            String before,
            String now) {
        Seen template = known.seen;
        Seen first = new Seen(knownMillis, template.type(), template.from(), template.to(), template.term());
        violations.add(
                property,
                entry.leader().number(),
                entry.seen().from(),
                description,
                first.toObservation(before),
                entry.seen().toObservation(now));
    }
}
