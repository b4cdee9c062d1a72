package dev.rafthttp.internal.log;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Formats values for logs and errors, and sanitizes untrusted text against log injection and terminal escapes. */
public final class LogText {
    /**
     * The unsafe characters, for use in a regex character class: C0 and C1 controls (U+009B starts a terminal escape,
     * like ESC), line separators and bidirectional controls.
     */
    public static final String CONTROLS = "\\p{Cc}\\u2028\\u2029\\u200e\\u200f\\u202a-\\u202e\\u2066-\\u2069";

    private static final Pattern RUN_OF_CONTROLS = Pattern.compile("[" + CONTROLS + "]+");

    private static final int QUOTED_CHARACTERS = 64;

    private LogText() {}

    /** Replaces each run of unsafe characters with one space. */
    public static String oneLine(String text) {
        return RUN_OF_CONTROLS.matcher(text).replaceAll(" ");
    }

    /** Sanitizes text and truncates it to {@code maxCharacters}. */
    public static String shortened(String text, int maxCharacters) {
        String line = oneLine(text);
        return line.length() <= maxCharacters ? line : line.substring(0, maxCharacters) + "…";
    }

    /** Sanitizes and quotes an untrusted value, truncated to 64 characters. Returns {@code (none)} for null. */
    public static String quoted(@Nullable String value) {
        if (value == null) {
            return "(none)";
        }
        String line = oneLine(value);
        return line.length() <= QUOTED_CHARACTERS
                ? '"' + line + '"'
                : '"' + line.substring(0, QUOTED_CHARACTERS) + "\"…";
    }

    /** Names a character that may be invisible: {@code U+00A0 NO-BREAK SPACE}. */
    public static String character(int codePoint) {
        String name = Character.getName(codePoint);
        return String.format(Locale.ROOT, "U+%04X", codePoint) + (name == null ? "" : " " + name);
    }

    /**
     * Returns the name of a message's type, or its number if the type is unknown. Proto2 stores such a value among the
     * unknown fields, and {@code getType()} then returns MsgHup.
     */
    public static String type(Message message) {
        List<Long> unknown =
                message.getUnknownFields().getField(Message.TYPE_FIELD_NUMBER).getVarintList();
        return unknown.isEmpty()
                ? message.getType().name()
                : "type " + Long.toUnsignedString(unknown.get(unknown.size() - 1));
    }

    /** Formats a message's type and its group, if any: {@code MsgApp of group 7}. */
    public static String typeIn(long group, Message message) {
        return type(message) + ofGroup(group);
    }

    /** Formats a count and a noun with a regular plural: {@code 1 message}, {@code 2 entries}. */
    public static String count(long count, String noun) {
        return count + " " + (count == 1 ? noun : noun.replaceFirst("(?<![aeou])y$", "ie") + "s");
    }

    /** Formats a number of seconds, such as {@code 170 ms}, {@code 1.5 s} or {@code 42 s}. */
    public static String duration(double seconds) {
        long millis = Math.round(seconds * 1000);
        return millis < 1000 ? millis + " ms" : String.format(Locale.ROOT, seconds < 10 ? "%.1f s" : "%.0f s", seconds);
    }

    /** Formats a number of bytes with a binary unit, such as {@code 1.5 MiB}. */
    public static String size(long bytes) {
        if (bytes < 1 << 10) {
            return bytes + " B";
        }
        int unit = Math.min(3, (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10);
        String number = String.format(Locale.ROOT, "%.1f", bytes / (double) (1L << (10 * unit)));
        return number.replace(".0", "") + " " + "KMG".charAt(unit - 1) + "iB";
    }

    /** Returns a suffix such as {@code " of group 7"}, or an empty string for ungrouped messages. */
    public static String ofGroup(long group) {
        return group == Envelope.NO_GROUP ? "" : " of group " + Long.toUnsignedString(group);
    }
}
