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
final class Probes {
    private static final Pattern VERSION = Pattern.compile("[0-9]+\\.[0-9]+\\.[0-9]+.*");

    private Probes() {}

    /** Validates a JSON response body. */
    private interface DocumentCheck {
        boolean isValid(JsonElement document, Subject subject);
    }

    static List<Case> all() {
        return List.of(
                Case.of(
                        "self.probing",
                        Section.PROBES,
                        "Members probe each other and compare clocks.",
                        "`GET /raft/probing`",
                        "200 with a JSON body that contains the `OK` field and an RFC 3339 timestamp",
                        json("/raft/probing", (document, subject) -> isProbing(document))),
                Case.of(
                        "self.version",
                        Section.PROBES,
                        "The etcd leader queries the version of every member.",
                        "`GET /version`",
                        "200 with the JSON fields `etcdserver` and `etcdcluster`",
                        json(
                                "/version",
                                (document, subject) -> isVersion(document, "etcdserver")
                                        && document.getAsJsonObject().has("etcdcluster")),
                        Precondition.MEMBER),
                Case.of(
                        "self.members",
                        Section.PROBES,
                        "A joining member fetches the member list.",
                        "`GET /members`",
                        "200 with a member list that includes this member's ID (in decimal) and peer URLs",
                        json("/members", Probes::containsSelf),
                        Precondition.MEMBER),
                Case.of(
                        "self.downgrade",
                        Section.PROBES,
                        "Since etcd 3.5, members query whether a downgrade is in progress.",
                        "`GET /downgrade/enabled`",
                        "200 `false`",
                        Checks.responds(
                                subject -> subject.request("GET", "/downgrade/enabled"),
                                ignored -> Checks.EMPTY,
                                200,
                                "false"),
                        Precondition.MEMBER,
                        Precondition.NO_MAJORITY),
                Case.of(
                        "self.unknown-path",
                        Section.PROBES,
                        "Unknown paths return 404.",
                        "`GET /nothing`",
                        "404",
                        Checks.responds(
                                subject -> subject.request("GET", "/nothing"), ignored -> Checks.EMPTY, 404, ""),
                        Precondition.MEMBER));
    }

    private static Script json(String path, DocumentCheck check) {
        return subject -> {
            Response response = subject.exchange(subject.request("GET", path), Checks.EMPTY);
            Checks.expect(response, 200, "");
            try {
                if (check.isValid(JsonParser.parseString(response.text()), subject)) {
                    return;
                }
            } catch (JsonParseException | IllegalStateException | DateTimeException other) {
                throw new IOException(
                        "invalid JSON document in response " + response + ": " + other.getMessage(), other);
            }
            throw new ProtocolViolationException(response.toString());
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

    private static boolean containsSelf(JsonElement document, Subject subject) {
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
