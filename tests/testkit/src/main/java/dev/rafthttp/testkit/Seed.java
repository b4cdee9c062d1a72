package dev.rafthttp.testkit;

/**
 * The seeds of the generators. They are fixed, so that a build says the same twice; {@code -Drafthttp.seed=N} tries others,
 * and repeats what a failure printed.
 */
public final class Seed {
    private static final String PROPERTY = "rafthttp.seed";

    private Seed() {}

    /** The seed to use: {@code usual} unless another is asked for. */
    public static long or(long usual) {
        return Long.getLong(PROPERTY, usual);
    }

    /** How to see a failure again. */
    public static String howToRepeat(long seed) {
        return "-D" + PROPERTY + "=" + seed;
    }
}
