package dev.rafthttp.safety;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Tracks a bounded number of the most recent terms. Guarded by the checker's lock. */
final class Terms {
    /**
     * The maximum number of terms to retain. This is enough for hours of failed elections, or for years of normal
     * operation.
     */
    static final int MAX = 1024;

    private final int max;
    private final TreeMap<Long, Term> terms = new TreeMap<>();

    /** Caches the last term used, because the next message almost always has the same term. */
    private @Nullable Term latest;

    Terms(int max) {
        this.max = max;
    }

    Term of(long number) {
        Term term = latest;
        if (term == null || term.number() != number) {
            term = terms.computeIfAbsent(number, Term::new);
            latest = term;
            if (terms.size() > max) {
                terms.pollFirstEntry();
            }
        }
        return term;
    }

    void forgetCandidacies(long member) {
        terms.values().forEach(term -> term.forgetCandidacy(member));
        latest = null;
    }

    /** Returns the estimated heap size. Runs in time linear in the number of terms. */
    int heapBytes() {
        Term cached = latest;
        // The cached term is not in the map if it is older than all retained terms.
        int bytes = cached == null || terms.containsKey(cached.number()) ? 0 : cached.heapBytes();
        for (Term term : terms.values()) {
            bytes += term.heapBytes();
        }
        return bytes;
    }
}
