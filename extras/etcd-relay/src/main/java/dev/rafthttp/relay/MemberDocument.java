package dev.rafthttp.relay;

import static dev.rafthttp.admin.json.JsonFields.checked;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.admin.json.JsonFields;
import dev.rafthttp.admin.state.ChangesFile;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The JSON representation of a member in the API and the state files: {@code {"name": …, "frontend": URL or [URL…],
 * "target" or "uplink": URL}}.
 */
record MemberDocument(
        MemberId id,
        String name,
        List<URI> frontend,
        Optional<URI> target,
        Optional<URI> uplink,
        Optional<Boolean> learner) {

    /** Returns the file that records membership changes made through the API. */
    static ChangesFile<RelayMember> file(Path directory, Topology topology) {
        return new ChangesFile<>(
                directory.resolve("members.json"),
                topology.cluster(),
                (id, json) -> parseSaved(id, json, topology),
                member -> of(member, topology));
    }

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
     * Parses the body of a PUT request.
     *
     * @param known defaults for omitted fields, present only if the cluster lists the member
     * @throws IllegalArgumentException if the body is invalid; the message lists every error
     */
    static RelayMember parse(MemberId id, JsonObject body, Topology topology, Optional<MemberDocument> known) {
        JsonObject json = known.map(Documents::object).orElseGet(JsonObject::new);
        json.remove(topology.nextHopName(id));
        body.asMap().forEach(json::add);
        return parse(id, json, topology, body.has("frontend") || known.isEmpty());
    }

    /** Returns the document for a member that is in the member list but has no route. */
    static MemberDocument unrouted(MemberId id, String name) {
        return new MemberDocument(id, name, List.of(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Parses a member from a state file. */
    static RelayMember parseSaved(MemberId id, JsonObject json, Topology topology) {
        return parse(id, json, topology, false);
    }

    private static RelayMember parse(MemberId id, JsonObject json, Topology topology, boolean needsFrontend) {
        String hop = topology.nextHopName(id);
        JsonFields fields = new JsonFields(json).only("id", "name", "frontend", "learner", hop);
        Optional<String> name = fields.required(
                "name",
                "a non-blank name without '=' or ','",
                checked(text -> text, text -> !text.isBlank() && !text.contains("=") && !text.contains(",")));
        String expected = HttpUrl.expected(topology.scheme());
        Function<String, URI> url = text -> HttpUrl.parse(text, topology.scheme());
        List<URI> frontends = fields.oneOrList("frontend", expected, url);
        List<URI> nextHop = topology.allowsEitherScheme()
                ? fields.oneOrList(hop, HttpUrl.PEER_SYNTAX, HttpUrl::parsePeer)
                : fields.oneOrList(hop, expected, url);
        fields.validate();
        if (needsFrontend && frontends.isEmpty()) {
            fields.reject("frontend", "at least one " + expected);
        }
        if (nextHop.size() != 1) {
            fields.reject(hop, "one URL");
        } else if (frontends.contains(nextHop.get(0))) {
            fields.reject(hop, "a URL that differs from the frontend");
        }
        boolean learner =
                fields.optional("learner", "true or false", "true"::equals).orElse(false);
        fields.validate();
        return new RelayMember(id, name.orElseThrow(), frontends, nextHop.get(0), learner);
    }
}
