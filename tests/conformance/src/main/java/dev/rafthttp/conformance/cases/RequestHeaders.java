package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Test cases for request header validation on the stream, pipeline and snapshot endpoints. */
final class RequestHeaders {
    private static final String INCOMPATIBLE = "incompatible version";
    private static final String OTHER_CLUSTER = "cluster ID mismatch";

    private RequestHeaders() {}

    static List<Case> all() {
        List<Case> all = new ArrayList<>();
        all.addAll(ofEndpoint("stream", "a request for a stream", RequestHeaders::stream, List.of()));
        all.addAll(
                ofEndpoint("post", "`POST /raft`", subject -> subject.request("POST", "/raft"), List.of(Need.MEMBER)));
        all.addAll(ofEndpoint(
                "snapshot",
                "`POST /raft/snapshot`",
                subject -> subject.request("POST", "/raft/snapshot"),
                List.of(Need.MEMBER)));
        all.addAll(ofStreams());
        all.addAll(methods());
        return all;
    }

    /** Returns a valid stream request in the implementation's dialect. */
    static Request stream(Subject subject) {
        return subject.dialect() == Dialect.PUSH ? subject.push(StreamKind.MESSAGE) : subject.pull(StreamKind.MESSAGE);
    }

    private static List<Case> ofEndpoint(String group, String what, Function<Subject, Request> good, List<Need> needs) {
        String clusters = "Members of different clusters refuse each other.";
        String versions = "A member refuses a version below its minimum, and a minimum above its version.";
        return List.of(
                refused(
                        group + ".other-cluster",
                        clusters,
                        what + " with another `X-Etcd-Cluster-ID`",
                        good,
                        request -> request.with(Request.CLUSTER, "1"),
                        OTHER_CLUSTER,
                        needs),
                refused(
                        group + ".no-cluster",
                        clusters,
                        what + " without `X-Etcd-Cluster-ID`",
                        good,
                        request -> request.without(Request.CLUSTER),
                        OTHER_CLUSTER,
                        needs),
                refused(
                        group + ".old-version",
                        versions,
                        what + " with `X-Server-Version: 2.3.0`",
                        good,
                        request -> request.with(Request.VERSION, "2.3.0"),
                        INCOMPATIBLE,
                        needs),
                refused(
                        group + ".no-version",
                        "A missing version means 2.0.0.",
                        what + " without `X-Server-Version`",
                        good,
                        request -> request.without(Request.VERSION),
                        INCOMPATIBLE,
                        needs),
                refused(
                        group + ".high-minimum",
                        versions,
                        what + " with `X-Min-Cluster-Version: 99.0.0`",
                        good,
                        request -> request.with(Request.MIN_VERSION, "99.0.0"),
                        INCOMPATIBLE,
                        needs),
                refused(
                        group + ".malformed-version",
                        "A version is `major.minor.patch`.",
                        what + " with `X-Server-Version: x`",
                        good,
                        request -> request.with(Request.VERSION, "x"),
                        INCOMPATIBLE,
                        needs));
    }

    private static Case refused(
            String id,
            String rule,
            String sent,
            Function<Subject, Request> good,
            UnaryOperator<Request> spoilt,
            String words,
            List<Need> needs) {
        Case.Script script =
                Checks.responds(subject -> spoilt.apply(good.apply(subject)), ignored -> Checks.NOTHING, 412, words);
        return new Case(id, Section.CHECKS, rule, sent, "412 `" + words + "`", script, needs);
    }

    private static List<Case> ofStreams() {
        String sender = "Only members have streams.";
        return List.of(
                Case.of(
                        "stream.unknown-sender",
                        Section.CHECKS,
                        sender,
                        "a request for a stream from a member that is not known",
                        "404 `error sender not found`",
                        Checks.responds(
                                // If the request included URLs, the sender could be accepted as a remote.
                                subject -> from(subject, "abc123").without("X-PeerURLs"),
                                ignored -> Checks.NOTHING,
                                404,
                                "error sender not found")),
                Case.of(
                        "stream.invalid-sender",
                        Section.CHECKS,
                        sender,
                        "a request for a stream from `xyz`, which is no ID",
                        "404 `invalid from`",
                        Checks.responds(
                                subject -> from(subject, "xyz"), ignored -> Checks.NOTHING, 404, "invalid from")),
                Case.of(
                        "stream.other-addressee",
                        Section.CHECKS,
                        "`X-Raft-To` is the member that is asked.",
                        "a request for a stream with the ID of another member in `X-Raft-To`",
                        "412 `to field mismatch`",
                        Checks.responds(
                                subject -> stream(subject)
                                        .with(
                                                Request.TO,
                                                Long.toHexString(subject.ids().other())),
                                ignored -> Checks.NOTHING,
                                412,
                                "to field mismatch")),
                Case.of(
                        "stream.unknown-kind",
                        Section.CHECKS,
                        "There are two streams, msgapp and message.",
                        "`GET /raft/stream/other/{from}`",
                        "404 `invalid path`",
                        Checks.responds(
                                subject -> subject.request(
                                        "GET",
                                        "/raft/stream/other/"
                                                + Long.toHexString(subject.ids().peer())),
                                ignored -> Checks.NOTHING,
                                404,
                                "invalid path")),
                Case.of(
                        "stream.other-dialect",
                        Section.CHECKS,
                        "A member with peers of the push dialect gives no stream to a `GET`, "
                                + "so that nobody fetches the messages to another.",
                        "`GET /raft/stream/message/{from}`",
                        "412 `dialect mismatch`",
                        Checks.responds(
                                subject -> subject.pull(StreamKind.MESSAGE),
                                ignored -> Checks.NOTHING,
                                412,
                                "dialect mismatch"),
                        Need.PUSH),
                Case.of(
                        "stream.encoded",
                        Section.CHECKS,
                        "Bodies are never encoded.",
                        "`POST /raft/stream/message` with `Content-Encoding: gzip`",
                        "415",
                        Checks.responds(
                                subject -> subject.push(StreamKind.MESSAGE).with("Content-Encoding", "gzip"),
                                ignored -> Checks.NOTHING,
                                415,
                                ""),
                        Need.PUSH));
    }

    private static Request from(Subject subject, String id) {
        return subject.dialect() == Dialect.PUSH
                ? stream(subject).with(Request.FROM, id)
                : subject.request("GET", "/raft/stream/message/" + id).with(Request.FROM, id);
    }

    private static List<Case> methods() {
        return List.of(
                method("post.get", "GET", "/raft", List.of(Need.MEMBER)),
                method("snapshot.get", "GET", "/raft/snapshot", List.of(Need.MEMBER)),
                method("stream.delete", "DELETE", "/raft/stream/message/1", List.of()));
    }

    private static Case method(String id, String method, String path, List<Need> needs) {
        Case.Script script = subject -> {
            Response response = subject.ask(subject.request(method, path), Checks.NOTHING);
            if (response.headers().field("allow").isEmpty()) {
                throw new BrokenRuleException(response + " without `Allow`");
            }
            Checks.expect(response, 405, "");
        };
        return new Case(
                id,
                Section.CHECKS,
                "Each path has its methods, which the response names in `Allow`.",
                "`" + method + " " + path + "`",
                "405 with `Allow`",
                script,
                needs);
    }
}
