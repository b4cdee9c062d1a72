package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.cases.Checks.Bytes;
import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import java.util.function.Function;

/** Test cases for requests from a removed member. */
final class Removal {
    private static final String RULE = "A removed member is told so, and must stop.";

    private Removal() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "removed.stream",
                        Section.CHECKS,
                        RULE,
                        "a request for a stream from a removed member",
                        "410",
                        removed(Removal::stream, ignored -> Checks.NOTHING, 410, ""),
                        Need.REMOVAL),
                Case.of(
                        "removed.post",
                        Section.CHECKS,
                        RULE,
                        "a MsgHeartbeat by `POST /raft` from a removed member",
                        "403 `cannot process message from removed member`",
                        removed(Removal::post, Removal::message, 403, "cannot process message from removed member"),
                        Need.REMOVAL));
    }

    private static Script removed(Function<Subject, Request> request, Bytes body, int status, String words) {
        Script asked = Checks.responds(request, body, status, words);
        return subject -> {
            // Repeat the removal in case the previous case crashed the process.
            subject.raft().removeOther(subject.nextTerm());
            asked.run(subject);
        };
    }

    private static String other(Subject subject) {
        return Long.toHexString(subject.ids().other());
    }

    private static Request stream(Subject subject) {
        Request request = subject.dialect() == Dialect.PUSH
                ? subject.push(StreamKind.MESSAGE)
                : subject.request(
                        "GET", StreamKind.MESSAGE.pullPath(subject.ids().other()));
        return request.with(Request.FROM, other(subject));
    }

    private static Request post(Subject subject) {
        return Posts.request(subject).with(Request.FROM, other(subject));
    }

    private static byte[] message(Subject subject) {
        return RaftMessage.of(
                        MessageType.MsgHeartbeat,
                        subject.ids().other(),
                        subject.ids().member())
                .term(subject.nextTerm())
                .bytes();
    }
}
