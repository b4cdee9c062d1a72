package dev.rafthttp.cli.options;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the name that somebody has probably meant: of a command, an option, a key or an environment variable. */
final class Spelling {
    /** A name that differs in at most this many characters from a known one counts as misspelt. */
    private static final int MAX_DISTANCE = 2;

    private Spelling() {}

    /**
     * The end of an error about an unknown name, as in {@code "; did you mean --targets?"}; empty if no name is near.
     *
     * @param prefix what all known names begin with
     */
    static String suggestion(String given, String prefix, Collection<String> known) {
        return nearest(given, prefix, known)
                .map(name -> "; did you mean " + name + "?")
                .orElse("");
    }

    private static Optional<String> nearest(String given, String prefix, Collection<String> known) {
        String words = words(given, prefix);
        return known.stream()
                .filter(each -> distance(words(each, prefix), words) <= MAX_DISTANCE
                        || ("-" + words(each, prefix) + "-").contains("-" + words + "-"))
                .min(Comparator.<String>comparingInt(each -> distance(words(each, prefix), words))
                        .thenComparing(Comparator.naturalOrder()));
    }

    private static String words(String name, String prefix) {
        return name.substring(name.startsWith(prefix) ? prefix.length() : 0)
                .replace('_', '-')
                .toLowerCase(Locale.ROOT);
    }

    /**
     * How many characters must be added, removed or replaced to change one text into the other (Levenshtein distance).
     */
    private static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[b.length()];
    }
}
