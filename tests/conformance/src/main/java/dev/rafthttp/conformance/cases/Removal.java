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
    private static final String RULE = "A removed member is notified of its removal and must stop.";

    private Removal() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "removed.stream",
                        Section.CHECKS,
                        RULE,
                        "a stream request from a removed member",
                        "410",
                        removed(Removal::stream, ignored -> Checks.EMPTY, 410, ""),
                        Precondition.REMOVAL),
                Case.of(
                        "removed.post",
                        Section.CHECKS,
                        RULE,
                        "a MsgHeartbeat posted to `/raft` by a removed member",
                        "403 `cannot process message from removed member`",
                        removed(Removal::post, Removal::message, 403, "cannot process message from removed member"),
                        Precondition.REMOVAL));
    }

    private static Script removed(Function<Subject, Request> request, Bytes body, int status, String bodyPrefix) {
        Script check = Checks.responds(request, body, status, bodyPrefix);
        return subject -> {
            // Remove the member again, because the process may have been restarted with empty state after a crash.
            subject.raft().removeOther(subject.nextTerm());
            check.run(subject);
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
