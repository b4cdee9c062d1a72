package dev.rafthttp.bench.measure;

import java.util.List;

/** Computes the median, which the benchmarks use to summarize rounds. */
public final class Median {
    private Median() {}

    /** Returns the start of a caption for the results of the given number of rounds. */
    public static String describe(int rounds) {
        return rounds == 1 ? "A single round" : "Medians of " + rounds + " rounds";
    }

    /**
     * Returns the middle value, or the mean of the two middle values.
     *
     * @throws IllegalArgumentException if the list is empty
     */
    public static double of(List<Double> values) {
        if (values.isEmpty()) {
            throw new IllegalArgumentException("no values were measured");
        }
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }
}
