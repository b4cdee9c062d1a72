package dev.rafthttp.admin.http;

import dev.rafthttp.MemberId;
import java.util.regex.Pattern;

/** Parses member IDs in requests. Accepts only the canonical form, so that each member has exactly one URL. */
public final class PathId {
    private static final Pattern FORM = Pattern.compile("[1-9a-f][0-9a-f]{0,15}");

    private PathId() {}

    /**
     * Parses a hexadecimal member ID.
     *
     * @throws IllegalArgumentException if the ID is not in canonical form
     */
    public static MemberId parse(String hex) {
        if (!FORM.matcher(hex).matches()) {
            throw new IllegalArgumentException("invalid member ID \"" + hex
                    + "\": expected 1 to 16 lowercase hexadecimal digits without leading zeros");
        }
        return MemberId.parse(hex);
    }
}
