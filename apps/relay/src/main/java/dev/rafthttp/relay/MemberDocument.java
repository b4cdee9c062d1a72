package dev.rafthttp.relay;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A member in JSON, for the file and the API. Its form is {@code {"name": …, "frontend": URL or [URL…], "target" or
 * "uplink": URL}}.
 */
record MemberDocument(
        MemberId id,
        String name,
        List<URI> frontend,
        Optional<URI> target,
        Optional<URI> uplink,
        Optional<Boolean> learner) {

    private static final String EITHER_SCHEME = "http(s)";

    /** The file in which a relay keeps the members that were added and removed at run time. */
    static ChangesFile<RelayMember> file(Path folder, Topology topology) {
        return new ChangesFile<>(
                folder.resolve("members.json"),
                topology.cluster(),
                (id, json) -> parseKept(id, json, topology),
                member -> of(member, topology));
    }

    /** Describes a member; {@link #parse} does the reverse. */
    static MemberDocument of(RelayMember member, Topology topology) {
        Optional<URI> nextHop = Optional.of(member.nextHop());
        boolean isDirect = topology.isDirect(member.id());
        return new MemberDocument(
                member.id(),
                member.name(),
                member.frontends(),
                nextHop.filter(url -> isDirect),
                nextHop.filter(url -> !isDirect),
                Optional.of(true).filter(any -> member.learner()));
    }

    /**
     * Reads the body of a PUT.
     *
     * @param known gives what the body may leave out: a member that the cluster lists. Empty for any other
     * @throws IllegalArgumentException naming every error, with the value and what is expected
     */
    static RelayMember parse(MemberId id, JsonObject body, Topology topology, Optional<MemberDocument> known) {
        JsonObject json = known.map(Documents::object).orElseGet(JsonObject::new);
        json.remove(topology.nextHopName(id));
        body.asMap().forEach(json::add);
        return parse(id, json, topology, body.has("frontend") || known.isEmpty());
    }

    /** A member that the cluster lists, and that has no route. */
    static MemberDocument unrouted(MemberId id, String name) {
        return new MemberDocument(id, name, List.of(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Reads a member in a file. */
    static RelayMember parseKept(MemberId id, JsonObject json, Topology topology) {
        return parse(id, json, topology, false);
    }

    private static RelayMember parse(MemberId id, JsonObject json, Topology topology, boolean needsFrontend) {
        String hop = topology.nextHopName(id);
        List<String> errors = new ArrayList<>();
        Set<String> unknown = new TreeSet<>(json.keySet());
        unknown.removeAll(Set.of("id", "name", "frontend", "learner", hop));
        for (String field : unknown) {
            errors.add("\"" + field + "\": expected only name, frontend and " + hop);
        }
        String name = string(json.get("name"));
        if (name.isBlank() || name.contains("=") || name.contains(",")) {
            errors.add("name " + json.get("name") + ": expected a name without '=' and ','");
        }
        String scheme = topology.scheme();
        List<URI> frontends = urls("frontend", json.get("frontend"), scheme, errors);
        String hopScheme = topology.allowsEitherScheme() ? EITHER_SCHEME : scheme;
        List<URI> nextHop = urls(hop, json.get(hop), hopScheme, errors);
        if (needsFrontend && frontends.isEmpty() && errors.isEmpty()) {
            errors.add("frontend: expected at least one " + HttpUrl.expected(scheme));
        }
        if (nextHop.size() != 1 && errors.isEmpty()) {
            errors.add(hop + ": expected one " + HttpUrl.expected(hopScheme));
        }
        if (errors.isEmpty() && frontends.contains(nextHop.get(0))) {
            errors.add(hop + " \"" + nextHop.get(0) + "\": expected another URL than the frontend");
        }
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", errors));
        }
        return new RelayMember(
                id, name, frontends, nextHop.get(0), string(json.get("learner")).equals("true"));
    }

    private static String string(@Nullable JsonElement element) {
        return element != null && element.isJsonPrimitive() ? element.getAsString() : "";
    }

    private static List<URI> urls(String field, @Nullable JsonElement element, String scheme, List<String> errors) {
        List<URI> urls = new ArrayList<>();
        if (element == null) {
            errors.add(field + " is missing: expected " + HttpUrl.expected(scheme));
            return urls;
        }
        List<JsonElement> elements =
                element.isJsonArray() ? element.getAsJsonArray().asList() : List.of(element);
        for (JsonElement each : elements) {
            try {
                urls.add(
                        scheme.equals(EITHER_SCHEME)
                                ? HttpUrl.parsePeer(string(each))
                                : HttpUrl.parse(string(each), scheme));
            } catch (IllegalArgumentException e) {
                errors.add(field + " " + each + ": expected " + HttpUrl.expected(scheme) + "; " + e.getMessage());
            }
        }
        return urls;
    }
}
