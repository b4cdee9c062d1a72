package dev.rafthttp.admin.config;

import dev.rafthttp.MemberId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Adds the names of members to log lines: the transport knows only IDs, and {@code peer 8e9e05c5} becomes
 * {@code peer b (8e9e05c5)}. Only lines that are really logged are changed. Any thread.
 */
public final class LogNames {
    /**
     * Finds a member's ID, which is quoted if it came from the network. A name that is followed by its ID does not
     * match.
     */
    private static final Pattern MEMBER = Pattern.compile(
            "\\b(peer|member|remote) (\"?)([0-9a-f]{1,16})\\2(?![\\w-])(?![.:]\\w)(?! \\([0-9a-f]{1,16}\\))");

    private final Map<String, String> names = new ConcurrentHashMap<>();

    /** Sets the name of a member. */
    public void put(MemberId id, String name) {
        names.put(id.toString(), name);
    }

    /** The name of a member, or its ID if it has none. */
    public String of(MemberId id) {
        return names.getOrDefault(id.toString(), id.toString());
    }

    /** The text with the names of members that have one. */
    public String named(String text) {
        return names.isEmpty() ? text : MEMBER.matcher(text).replaceAll(this::replacement);
    }

    private String replacement(MatchResult match) {
        String name = names.get(match.group(3));
        String found = match.group();
        if (name == null) {
            return Matcher.quoteReplacement(found);
        }
        String id = match.group(2) + match.group(3) + match.group(2);
        return Matcher.quoteReplacement(match.group(1) + " " + name + " (" + id + ")");
    }
}
