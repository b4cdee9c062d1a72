package dev.rafthttp.conformance.cases;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Response;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.regex.Pattern;

/** Test cases for the probing, version and membership endpoints. */
final class OwnResponses {
    private static final Pattern VERSION = Pattern.compile("[0-9]+\\.[0-9]+\\.[0-9]+.*");

    private OwnResponses() {}

    /** Validates a JSON response body. */
    private interface DocumentCheck {
        boolean isRight(JsonElement document, Subject subject);
    }

    static List<Case> all() {
        return List.of(
                Case.of(
                        "self.probing",
                        Section.PROBES,
                        "Members probe each other, and compare their clocks.",
                        "`GET /raft/probing`",
                        "200 with `OK` and the time, in RFC 3339",
                        json("/raft/probing", (document, subject) -> isProbing(document))),
                Case.of(
                        "self.version",
                        Section.PROBES,
                        "etcd's leader asks every member for its version.",
                        "`GET /version`",
                        "200 with `etcdserver` and `etcdcluster`",
                        json(
                                "/version",
                                (document, subject) -> isVersion(document, "etcdserver")
                                        && document.getAsJsonObject().has("etcdcluster")),
                        Need.MEMBER),
                Case.of(
                        "self.members",
                        Section.PROBES,
                        "A member that joins asks who the others are.",
                        "`GET /members`",
                        "200 with this member's decimal `id` and its `peerURLs`",
                        json("/members", OwnResponses::hasItself),
                        Need.MEMBER),
                Case.of(
                        "self.downgrade",
                        Section.PROBES,
                        "Since etcd 3.5, a member asks whether the cluster is being downgraded.",
                        "`GET /downgrade/enabled`",
                        "200 `false`",
                        Checks.responds(
                                subject -> subject.request("GET", "/downgrade/enabled"),
                                ignored -> Checks.NOTHING,
                                200,
                                "false"),
                        Need.MEMBER,
                        Need.NO_MAJORITY),
                Case.of(
                        "self.unknown-path",
                        Section.PROBES,
                        "All other paths are not found.",
                        "`GET /nothing`",
                        "404",
                        Checks.responds(
                                subject -> subject.request("GET", "/nothing"), ignored -> Checks.NOTHING, 404, ""),
                        Need.MEMBER));
    }

    private static Script json(String path, DocumentCheck check) {
        return subject -> {
            Response response = subject.ask(subject.request("GET", path), Checks.NOTHING);
            Checks.expect(response, 200, "");
            try {
                if (check.isRight(JsonParser.parseString(response.text()), subject)) {
                    return;
                }
            } catch (JsonParseException | IllegalStateException | DateTimeException other) {
                throw new IOException(
                        "responded with " + response + ", which is something else: " + other.getMessage(), other);
            }
            throw new BrokenRuleException(response.toString());
        };
    }

    private static boolean isProbing(JsonElement document) {
        boolean isOk = document.getAsJsonObject().get("OK").getAsBoolean();
        return isOk
                && OffsetDateTime.parse(document.getAsJsonObject().get("Now").getAsString()) != null;
    }

    private static boolean isVersion(JsonElement document, String name) {
        return VERSION.matcher(document.getAsJsonObject().get(name).getAsString())
                .matches();
    }

    private static boolean hasItself(JsonElement document, Subject subject) {
        String self = Long.toUnsignedString(subject.ids().member());
        for (JsonElement member : document.getAsJsonArray()) {
            if (member.getAsJsonObject().get("id").getAsString().equals(self)) {
                return !member.getAsJsonObject()
                        .get("peerURLs")
                        .getAsJsonArray()
                        .isEmpty();
            }
        }
        return false;
    }
}
