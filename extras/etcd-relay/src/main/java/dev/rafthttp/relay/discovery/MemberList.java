package dev.rafthttp.relay.discovery;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.json.StrictJson;
import dev.rafthttp.internal.log.LogText;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One member's view of the cluster membership, which may be arbitrarily stale. Immutable. */
public record MemberList(ClusterId cluster, List<ListedMember> members) {
    /** The response size limit, which allows 1 KiB per member in a list of the maximum length. */
    static final int MAX_BYTES = 256 << 10;

    /**
     * The maximum number of JSON values in a response. It bounds the size of the parsed tree, which can be 40 times
     * larger than the text. Each member needs about ten values.
     */
    private static final int MAX_JSON_VALUES = 16 * ApiSettings.MAX_PEERS;

    /**
     * The maximum number of peer URLs in a list. It bounds memory use, because the lists from all members are retained
     * until a polling round ends.
     */
    private static final int MAX_URLS = 2 * ApiSettings.MAX_PEERS;

    /**
     * The pattern for valid member names. It is restrictive because names appear in options, logs and shell commands.
     */
    private static final Pattern NAME = Pattern.compile("\\w[\\w.:@+-]{0,252}");

    public MemberList {
        members = List.copyOf(members);
    }

    /**
     * Parses the response to {@code GET /members}.
     *
     * @throws IllegalArgumentException if the response is malformed
     */
    static MemberList parse(ClusterId cluster, byte[] body) {
        int separators = 0;
        for (byte each : body) {
            separators += each == ',' || each == '[' || each == '{' ? 1 : 0;
        }
        if (separators > MAX_JSON_VALUES) {
            throw new IllegalArgumentException(
                    "too many JSON values in the member list: " + separators + " (limit " + MAX_JSON_VALUES + ")");
        }
        MemberList list = new MemberList(cluster, members(StrictJson.parse(ByteBuffer.wrap(body))));
        int urls = list.members.stream()
                .mapToInt(member -> member.peerUrls().size())
                .sum();
        if (urls > MAX_URLS) {
            throw new IllegalArgumentException(
                    "too many peer URLs in the member list: " + urls + " (limit " + MAX_URLS + ")");
        }
        return list;
    }

    private static List<ListedMember> members(@Nullable JsonElement array) {
        Map<MemberId, ListedMember> members = new LinkedHashMap<>();
        List<JsonElement> listed = elements("the member list", array);
        // Limit the number of members, because the relay may send a request for each one. This is also the maximum
        // number of members that the relay can route.
        if (listed.size() > ApiSettings.MAX_PEERS) {
            throw new IllegalArgumentException(
                    "too many members in the list: " + listed.size() + " (limit " + ApiSettings.MAX_PEERS + ")");
        }
        for (JsonElement element : listed) {
            JsonObject json = object("a member", element);
            ListedMember member = new ListedMember(
                    new MemberId(id(json)),
                    name(text(json.get("name"))),
                    elements("peerURLs", json.get("peerURLs")).stream()
                            .flatMap(url -> url(text(url)).stream())
                            .toList(),
                    text(json.get("isLearner")).equals("true"));
            if (members.put(member.id(), member) != null) {
                throw new IllegalArgumentException("member " + member.id() + " is listed twice");
            }
        }
        return List.copyOf(members.values());
    }

    private static JsonObject object(String label, @Nullable JsonElement element) {
        if (element instanceof JsonObject object) {
            return object;
        }
        throw new IllegalArgumentException(label + " must be a JSON object");
    }

    /** WIRE: Go encodes an empty list as null or omits it. */
    private static List<JsonElement> elements(String label, @Nullable JsonElement element) {
        if (element == null || element.isJsonNull()) {
            return List.of();
        }
        if (element instanceof JsonArray array) {
            return array.asList();
        }
        throw new IllegalArgumentException(label + " must be a JSON array");
    }

    private static long id(JsonObject json) {
        String text = text(json.get("id"));
        try {
            return Long.parseUnsignedLong(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "invalid id " + LogText.quoted(text) + ": expected an unsigned 64-bit integer", e);
        }
    }

    private static String text(@Nullable JsonElement element) {
        return element != null && element.isJsonPrimitive() ? element.getAsString() : "";
    }

    /** Returns the text if it is a valid member name. */
    public static Optional<String> name(String text) {
        return Optional.of(text).filter(NAME.asMatchPredicate());
    }

    /**
     * Parses a peer URL. Returns empty for an unsupported URL such as {@code unix://}, so that one such URL does not
     * invalidate the whole list.
     */
    private static Optional<URI> url(String text) {
        try {
            return Optional.of(HttpUrl.parsePeer(text));
        } catch (IllegalArgumentException unusable) {
            return Optional.empty();
        }
    }

    public Optional<ListedMember> find(MemberId id) {
        return members.stream().filter(member -> member.id().equals(id)).findAny();
    }
}
