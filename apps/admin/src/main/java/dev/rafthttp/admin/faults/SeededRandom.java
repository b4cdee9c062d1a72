package dev.rafthttp.admin.faults;

/**
 * Random numbers from a seed that do not depend on how messages of different directions interleave. The numbers of the n-th message
 * of a rule in one direction follow only from the seed, the rule, the direction and n. The mixing is that of SplitMix64.
 */
final class SeededRandom {
    private static final long GOLDEN_GAMMA = 0x9E3779B97F4A7C15L;
    private static final double UNIT = 0x1.0p-53;

    private SeededRandom() {}

    private static long mixed(long value) {
        long z = value + GOLDEN_GAMMA;
        z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
        return z ^ (z >>> 31);
    }

    /** The state for one rule in one direction. */
    static long state(long seed, int rule, long from, long to) {
        return mixed(mixed(mixed(mixed(seed) + rule) ^ from) + to);
    }

    /**
     * A number from 0 to less than 1.
     *
     * @param use distinguishes the numbers that are needed for one message
     */
    static double number(long state, long message, int use) {
        return (mixed(mixed(state + message) + use) >>> 11) * UNIT;
    }
}
