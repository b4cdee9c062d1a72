package dev.rafthttp.nemesis.trace;

import dev.rafthttp.MemberId;
import dev.rafthttp.safety.SafetyViolation;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Replaces member IDs with names in text for people. */
public record MemberNames(Map<MemberId, String> names) {
    /** Shorter IDs could be ordinary numbers, and are usually the names as well. */
    private static final Pattern LONG_ID = Pattern.compile("\\b[1-9a-f][0-9a-f]{7,15}\\b");

    /** Describes a violation and its two messages, on three lines. */
    public String describe(SafetyViolation violation) {
        return summarize(violation) + replaceIds("\n  " + violation.first() + "\n  " + violation.second());
    }

    String summarize(SafetyViolation violation) {
        return violation.property().label() + " violated: " + replaceIds(violation.description());
    }

    String replaceIds(String text) {
        return LONG_ID.matcher(text)
                .replaceAll(id -> Matcher.quoteReplacement(of(Long.parseUnsignedLong(id.group(), 16))));
    }

    String of(long id) {
        return id == 0 ? "unknown" : names.getOrDefault(new MemberId(id), Long.toHexString(id));
    }
}
