package dev.rafthttp.cli.tap;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.admin.config.Terminal;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The members that a sidecar or relay knows.
 *
 * @param byId the name of each by its hexadecimal ID; the ID of one without a name
 */
public record MemberNames(Map<String, String> byId) {
    /** The two IDs in a line of the tap, with the blanks that fill their columns. */
    private static final Pattern ENDS = Pattern.compile(" +(\\S+) → (\\S+) +");

    /** Reads the response to {@code GET /v1/status}. */
    public static MemberNames of(JsonObject status) {
        MemberNames names = new MemberNames(new LinkedHashMap<>());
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

    /** The name of a member, or else its ID. */
    public String of(String id) {
        return byId.getOrDefault(id, id);
    }

    Optional<String> idOf(String name) {
        return byId.keySet().stream().filter(id -> of(id).equals(name)).findFirst();
    }

    /** A line of the tap with names in the place of IDs. */
    String inLine(String line) {
        int width = byId.values().stream().mapToInt(String::length).max().orElse(1);
        return ENDS.matcher(line)
                .replaceFirst(ends -> Matcher.quoteReplacement(
                        ("  %" + width + "s → %-" + width + "s  ").formatted(of(ends.group(1)), of(ends.group(2)))));
    }
}
