package dev.rafthttp.safety;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The newest terms. Guarded by the checker. */
final class Terms {
    /** Hours of elections that nobody wins, or years of a healthy cluster. */
    static final int MAX = 1024;

    private final int max;
    private final TreeMap<Long, Term> terms = new TreeMap<>();

    /** Nearly all messages are of the same term. */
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
}
