package dev.rafthttp.admin.config;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Sanitizes untrusted text for terminal output. */
public final class Terminal {
    /**
     * Matches characters that are unsafe to print. Control characters can start escape sequences, and format characters
     * can reverse the text direction.
     */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]+");

    private Terminal() {}

    /** Replaces each run of unprintable characters with a single space. */
    public static String oneLine(String text) {
        return UNPRINTABLE.matcher(text).replaceAll(" ");
    }

    /** Omits the middle of a long text. The end stays, because an error states its cause after the value. */
    public static String abridged(String text, int maxCharacters) {
        int half = maxCharacters / 2;
        return text.length() <= maxCharacters
                ? text
                : text.substring(0, half) + "…" + text.substring(text.length() - half);
    }

    /**
     * Replaces each unprintable character with its Unicode escape sequence, so that different texts remain distinct.
     */
    public static String escaped(String text) {
        return UNPRINTABLE
                .matcher(text)
                .replaceAll(run -> Matcher.quoteReplacement(
                        run.group().chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining())));
    }
}
