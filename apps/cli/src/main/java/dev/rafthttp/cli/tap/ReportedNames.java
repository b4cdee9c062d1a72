package dev.rafthttp.cli.tap;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.admin.config.Terminal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The member names reported by a sidecar or relay.
 *
 * @param byId names by hexadecimal member ID; an unnamed member maps to its ID
 */
public record ReportedNames(Map<String, String> byId) {
    /** Matches the sender and recipient IDs in a tap line, including their column padding. */
    private static final Pattern SENDER_AND_RECIPIENT = Pattern.compile(" +(\\S+) → (\\S+) +");

    /** Extracts the member names from a {@code GET /v1/status} response. */
    public static ReportedNames of(JsonObject status) {
        ReportedNames names = new ReportedNames(new LinkedHashMap<>());
        boolean isSidecar = status.has("member");
        if (isSidecar) {
            names.add(status, "member");
        }
        for (JsonElement each : status.getAsJsonArray(isSidecar ? "peers" : "members")) {
            names.add(each.getAsJsonObject(), "id");
        }
        return names;
    }

    private void add(JsonObject member, String idField) {
        String id = member.get(idField).getAsString();
        String name = member.has("name") ? member.get("name").getAsString() : "";
        byId.put(id, name.isEmpty() ? id : Terminal.oneLine(name));
    }

    /** Returns the member's name, or its ID if it has no name. */
    public String of(String id) {
        return byId.getOrDefault(id, id);
    }

    /** Returns the IDs of the members that have the given name or ID. */
    List<String> matching(String member) {
        return byId.keySet().stream()
                .filter(id -> id.equals(member) || of(id).equals(member))
                .toList();
    }

    /** Returns whether both members in a tap line have a name. */
    boolean namesAll(String line) {
        Matcher route = SENDER_AND_RECIPIENT.matcher(line);
        return !route.find() || Stream.of(route.group(1), route.group(2)).noneMatch(id -> of(id).equals(id));
    }

    /** Replaces the member IDs in a tap line with names. */
    String replaceIds(String line) {
        int width = byId.values().stream().mapToInt(String::length).max().orElse(1);
        return SENDER_AND_RECIPIENT
                .matcher(line)
                .replaceFirst(match -> Matcher.quoteReplacement(
                        ("  %" + width + "s → %-" + width + "s  ").formatted(of(match.group(1)), of(match.group(2)))));
    }
}
