package dev.rafthttp.admin.config;

import java.util.regex.Pattern;

/** Makes text from files, arguments and other processes safe to print. */
public final class Terminal {
    /** Controls begin escape sequences, and format characters can reverse the direction of a line. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]+");

    private Terminal() {}

    /** The text with one blank for each run of unprintable characters. */
    public static String oneLine(String text) {
        return UNPRINTABLE.matcher(text).replaceAll(" ");
    }
}
