package dev.rafthttp.safety;

import dev.rafthttp.raftpb.Entry;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The candidates of the recent terms, and the entries of those terms that each member has received. Guarded by the
 * checker's lock.
 *
 * <p>No log is stored. A leader's log consists of its own entries, preceded by a part of the log of the leader that
 * wrote its {@linkplain Candidacy#base base}. Following that chain yields the term of every index.
 */
final class Elections {
    /** A round of the nemesis has about a hundred terms, and the rules mostly need the last few. */
    static final int MAX_TERMS = 256;

    private final NavigableMap<Long, Election> terms = new TreeMap<>();
    private long lastEvicted;

    private static final class Election {
        final Map<MemberHistory, Candidacy> candidates = new LinkedHashMap<>();
        final Map<MemberHistory, IndexRanges> received = new HashMap<>();
        boolean allowsSeveralLeaders;

        IndexRanges receivedBy(MemberHistory member) {
            return received.computeIfAbsent(member, any -> new IndexRanges());
        }
    }

    /** Returns false for term 0, which states no term, and for terms whose events have been forgotten. */
    boolean isRetained(long term) {
        return term > lastEvicted;
    }

    long highestTerm() {
        return terms.isEmpty() ? 0 : terms.lastKey();
    }

    /** Returns a member's candidacy, which is new and is discarded if the term is not retained. */
    Candidacy of(MemberHistory member, long term) {
        return election(term).candidates.computeIfAbsent(member, any -> new Candidacy(member, term));
    }

    private Election election(long term) {
        Election election = isRetained(term) ? terms.computeIfAbsent(term, any -> new Election()) : new Election();
        if (terms.size() > MAX_TERMS) {
            lastEvicted = terms.pollFirstEntry().getKey();
        }
        return election;
    }

    void allowSeveralLeaders(long term) {
        election(term).allowsSeveralLeaders = true;
    }

    void recordReceived(MemberHistory member, Entry entry) {
        election(entry.getTerm()).receivedBy(member).add(entry.getIndex());
    }

    /** Returns all candidacies, the latest first. */
    Stream<Candidacy> candidacies() {
        return terms.descendingMap().values().stream().flatMap(election -> election.candidates.values().stream());
    }

    Stream<Candidacy> leaders() {
        return candidacies().filter(candidacy -> candidacy.leads != null);
    }

    /** Returns the leader that wrote all entries of a term within the history, or null if that is unknown. */
    @Nullable Candidacy authorOf(long term) {
        Election election = terms.get(term);
        if (election == null) {
            return null;
        }
        // A leader can write an entry and be replaced before it has sent anything.
        List<Candidacy> possible = election.candidates.values().stream()
                .filter(each -> each.leads != null || (election.allowsSeveralLeaders && each.votes.size() > 1))
                .toList();
        return possible.size() == 1 && possible.get(0).isElected ? possible.get(0) : null;
    }

    /** Returns an entry in the log of a term's leader. Its term is 0 if that is unknown. */
    LogPosition entryAt(long term, long index) {
        Candidacy author = authorOf(term);
        if (author == null || author.base == null) {
            return new LogPosition(index, 0);
        }
        return index > author.base.index() ? new LogPosition(index, term) : entryAt(author.base.term(), index);
    }

    /**
     * Returns an entry in the log of a term's leader, up to an index, that a member has neither received nor written.
     * Returns null if there is none, or if that is unknown.
     */
    @Nullable LogPosition missingEntry(MemberHistory member, long term, long index) {
        Candidacy author = authorOf(term);
        if (author == null || author.base == null || author.member.equals(member) || term <= member.assumedTerm) {
            return null;
        }
        Candidacy.Follower follower = author.follower(member);
        long present = Math.max(member.assumedIndex, follower.verifiedIndex);
        if (index <= present) {
            return null;
        }
        LogPosition base = author.base;
        long gap = election(term).receivedBy(member).firstMissing(Math.max(present, base.index()) + 1);
        if (gap <= index) {
            return new LogPosition(gap, term);
        }
        LogPosition missing = missingEntry(member, base.term(), Math.min(index, base.index()));
        if (missing == null) {
            follower.verifiedIndex = index;
        }
        return missing;
    }
}
