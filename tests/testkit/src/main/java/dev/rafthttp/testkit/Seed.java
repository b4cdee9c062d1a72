package dev.rafthttp.testkit;

/**
 * Supplies seeds for randomized tests. Seeds are fixed so that builds are reproducible. Use {@code -Drafthttp.seed=N}
 * to try another seed or to reproduce a failure.
 */
public final class Seed {
    private static final String PROPERTY = "rafthttp.seed";

    private Seed() {}

    /** Returns the seed from the system property, or {@code defaultSeed} if the property is unset. */
    public static long or(long defaultSeed) {
        return Long.getLong(PROPERTY, defaultSeed);
    }

    /** Returns the JVM option that reproduces a run with the given seed. */
    public static String howToRepeat(long seed) {
        return "-D" + PROPERTY + "=" + seed;
    }
}
