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
        all.addAll(ofEndpoint("stream", "a stream request", RequestHeaders::stream, List.of()));
        all.addAll(ofEndpoint(
                "post", "`POST /raft`", subject -> subject.request("POST", "/raft"), List.of(Precondition.MEMBER)));
        all.addAll(ofEndpoint(
                "snapshot",
                "`POST /raft/snapshot`",
                subject -> subject.request("POST", "/raft/snapshot"),
                List.of(Precondition.MEMBER)));
        all.addAll(ofStreams());
        all.addAll(methods());
        return all;
    }

    /** Returns a valid stream request in the implementation's dialect. */
    static Request stream(Subject subject) {
        return subject.dialect() == Dialect.PUSH ? subject.push(StreamKind.MESSAGE) : subject.pull(StreamKind.MESSAGE);
    }

    private static List<Case> ofEndpoint(
            String group, String what, Function<Subject, Request> good, List<Precondition> preconditions) {
        String clusters = "Requests from another cluster are rejected.";
        String versions = "A member rejects requests from peers with an incompatible version.";
        return List.of(
                rejected(
                        group + ".other-cluster",
                        clusters,
                        what + " with a different `X-Etcd-Cluster-ID`",
                        good,
                        request -> request.with(Request.CLUSTER, "1"),
                        OTHER_CLUSTER,
                        preconditions),
                rejected(
                        group + ".no-cluster",
                        clusters,
                        what + " without `X-Etcd-Cluster-ID`",
                        good,
                        request -> request.without(Request.CLUSTER),
                        OTHER_CLUSTER,
                        preconditions),
                rejected(
                        group + ".old-version",
                        versions,
                        what + " with `X-Server-Version: 2.3.0`",
                        good,
                        request -> request.with(Request.VERSION, "2.3.0"),
                        INCOMPATIBLE,
                        preconditions),
                rejected(
                        group + ".no-version",
                        "A missing server version is treated as 2.0.0.",
                        what + " without `X-Server-Version`",
                        good,
                        request -> request.without(Request.VERSION),
                        INCOMPATIBLE,
                        preconditions),
                rejected(
                        group + ".high-minimum",
                        versions,
                        what + " with `X-Min-Cluster-Version: 99.0.0`",
                        good,
                        request -> request.with(Request.MIN_VERSION, "99.0.0"),
                        INCOMPATIBLE,
                        preconditions),
                rejected(
                        group + ".malformed-version",
                        "A version must have the form `major.minor.patch`.",
                        what + " with `X-Server-Version: x`",
                        good,
                        request -> request.with(Request.VERSION, "x"),
                        INCOMPATIBLE,
                        preconditions));
    }

    private static Case rejected(
            String id,
            String rule,
            String sent,
            Function<Subject, Request> good,
            UnaryOperator<Request> mutation,
            String bodyPrefix,
            List<Precondition> preconditions) {
        Case.Script script = Checks.responds(
                subject -> mutation.apply(good.apply(subject)), ignored -> Checks.EMPTY, 412, bodyPrefix);
        return new Case(id, Section.CHECKS, rule, sent, "412 `" + bodyPrefix + "`", script, preconditions);
    }

    private static List<Case> ofStreams() {
        String sender = "Only cluster members can open streams.";
        return List.of(
                Case.of(
                        "stream.unknown-sender",
                        Section.CHECKS,
                        sender,
                        "a stream request from an unknown member",
                        "404 `error sender not found`",
                        Checks.responds(
                                // Omit the peer URLs. Otherwise, the implementation could register the unknown sender
                                // as a remote and accept it.
                                subject -> from(subject, "abc123").without("X-PeerURLs"),
                                ignored -> Checks.EMPTY,
                                404,
                                "error sender not found")),
                Case.of(
                        "stream.invalid-sender",
                        Section.CHECKS,
                        sender,
                        "a stream request with the invalid sender ID `xyz`",
                        "404 `invalid from`",
                        Checks.responds(subject -> from(subject, "xyz"), ignored -> Checks.EMPTY, 404, "invalid from")),
                Case.of(
                        "stream.other-recipient",
                        Section.CHECKS,
                        "`X-Raft-To` must identify the receiving member.",
                        "a stream request with the ID of another member in `X-Raft-To`",
                        "412 `to field mismatch`",
                        Checks.responds(
                                subject -> stream(subject)
                                        .with(
                                                Request.TO,
                                                Long.toHexString(subject.ids().other())),
                                ignored -> Checks.EMPTY,
                                412,
                                "to field mismatch")),
                Case.of(
                        "stream.unknown-kind",
                        Section.CHECKS,
                        "The only stream types are msgapp and message.",
                        "`GET /raft/stream/other/{from}`",
                        "404 `invalid path`",
                        Checks.responds(
                                subject -> subject.request(
                                        "GET",
                                        "/raft/stream/other/"
                                                + Long.toHexString(subject.ids().peer())),
                                ignored -> Checks.EMPTY,
                                404,
                                "invalid path")),
                Case.of(
                        "stream.other-dialect",
                        Section.CHECKS,
                        "A member rejects a `GET` stream request if the peer uses the push dialect, "
                                + "so that messages for that peer cannot be intercepted.",
                        "`GET /raft/stream/message/{from}`",
                        "412 `dialect mismatch`",
                        Checks.responds(
                                subject -> subject.pull(StreamKind.MESSAGE),
                                ignored -> Checks.EMPTY,
                                412,
                                "dialect mismatch"),
                        Precondition.PUSH),
                Case.of(
                        "stream.encoded",
                        Section.CHECKS,
                        "Streams do not support content encodings.",
                        "`POST /raft/stream/message` with `Content-Encoding: gzip`",
                        "415",
                        Checks.responds(
                                subject -> subject.push(StreamKind.MESSAGE).with("Content-Encoding", "gzip"),
                                ignored -> Checks.EMPTY,
                                415,
                                ""),
                        Precondition.PUSH));
    }

    private static Request from(Subject subject, String id) {
        return subject.dialect() == Dialect.PUSH
                ? stream(subject).with(Request.FROM, id)
                : subject.request("GET", "/raft/stream/message/" + id).with(Request.FROM, id);
    }

    private static List<Case> methods() {
        return List.of(
                method("post.get", "GET", "/raft", List.of(Precondition.MEMBER)),
                method("snapshot.get", "GET", "/raft/snapshot", List.of(Precondition.MEMBER)),
                method("stream.delete", "DELETE", "/raft/stream/message/1", List.of()));
    }

    private static Case method(String id, String method, String path, List<Precondition> preconditions) {
        Case.Script script = subject -> {
            Response response = subject.exchange(subject.request(method, path), Checks.EMPTY);
            if (response.headers().field("allow").isEmpty()) {
                throw new ProtocolViolationException(response + " without `Allow`");
            }
            Checks.expect(response, 405, "");
        };
        return new Case(
                id,
                Section.CHECKS,
                "An unsupported method is rejected, and `Allow` lists the supported ones.",
                "`" + method + " " + path + "`",
                "405 with `Allow`",
                script,
                preconditions);
    }
}
