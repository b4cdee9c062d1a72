package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.cases.Checks.Bytes;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Hash;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.util.List;

/** Test cases for single messages sent with {@code POST /raft}. */
final class Posts {
    private static final String RULES = "A message of a wrong member or type is refused, and never given to Raft.";

    private Posts() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "post.message",
                        Section.POSTS,
                        "204 says that Raft has taken the message.",
                        "a MsgHeartbeat",
                        "204, and Raft gets it",
                        Posts::taken),
                Case.of(
                        "post.chunked",
                        Section.POSTS,
                        "A body may be chunked.",
                        "a MsgHeartbeat in a chunked body",
                        "204, and Raft gets it",
                        Posts::takenChunked),
                Case.of(
                        "post.empty",
                        Section.POSTS,
                        "A message of zero bytes is no message.",
                        "an empty body",
                        "400",
                        refused(ignored -> Checks.NOTHING, 400)),
                Case.of(
                        "post.corrupt",
                        Section.POSTS,
                        "A body that is no message is refused.",
                        "bytes that are no protobuf",
                        "400",
                        refused(ignored -> new byte[] {-1, -1, -1}, 400)),
                Case.of(
                        "post.encoded",
                        Section.CHECKS,
                        "A post is never encoded.",
                        "a message with `Content-Encoding: gzip`",
                        "415",
                        Checks.responds(
                                post -> request(post).with("Content-Encoding", "gzip"),
                                subject -> subject.heartbeat(subject.nextMark()).bytes(),
                                415,
                                "")),
                Case.of(
                        "post.too-long",
                        Section.POSTS,
                        "A post has 64 MiB at most.",
                        "`Content-Length: 99999999999`",
                        "413 at once",
                        subject -> Checks.expect(
                                subject.ask(request(subject).with(Request.LENGTH, "99999999999"), Checks.NOTHING),
                                413,
                                "")),
                Case.of(
                        "post.two-lengths",
                        Section.HEADERS,
                        "Headers that can be read in two ways are refused.",
                        "`Content-Length: 1` and `Content-Length: 2`",
                        "400",
                        subject -> Checks.expect(
                                subject.ask(
                                        request(subject).with(Request.LENGTH, "1\r\nContent-Length: 2"), new byte[2]),
                                400,
                                "")),
                Case.of(
                        "post.cut",
                        Section.POSTS,
                        "A body that is not complete is not delivered.",
                        "half a message, and the end of the connection",
                        "Raft does not get it",
                        Posts::cut),
                Case.of(
                        "post.other-to",
                        Section.POSTS,
                        RULES,
                        "a MsgHeartbeat to another member",
                        "412 `to field mismatch`",
                        Checks.responds(
                                Posts::request,
                                subject -> heartbeat(
                                        subject,
                                        subject.ids().peer(),
                                        subject.ids().other()),
                                412,
                                "to field mismatch")),
                Case.of(
                        "post.other-from",
                        Section.POSTS,
                        RULES,
                        "a MsgHeartbeat from another member than the headers say",
                        "404 `invalid from`",
                        Checks.responds(
                                Posts::request,
                                subject -> heartbeat(
                                        subject,
                                        subject.ids().other(),
                                        subject.ids().member()),
                                404,
                                "invalid from")),
                Case.of(
                        "post.local-type",
                        Section.POSTS,
                        RULES,
                        "a MsgHup",
                        "400",
                        refused(
                                subject -> RaftMessage.of(
                                                MessageType.MsgHup,
                                                subject.ids().peer(),
                                                subject.ids().member())
                                        .bytes(),
                                400)),
                Case.of(
                        "post.link-heartbeat",
                        Section.POSTS,
                        "A MsgHeartbeat from 0 to 0 belongs on the message stream and nowhere else.",
                        "a MsgHeartbeat from 0 to 0",
                        "a status from 400 to 499",
                        Posts::linkHeartbeat),
                Case.of(
                        "post.digest",
                        Section.POSTS,
                        "A post is taken only if it matches its checksum.",
                        "a MsgHeartbeat with the `Content-Digest` of another one, and then that other one",
                        "400 `checksum mismatch`; then 204, and Raft gets only the second",
                        Posts::digest,
                        Need.PUSH));
    }

    static Request request(Subject subject) {
        return subject.request("POST", "/raft").with("Content-Type", "application/protobuf");
    }

    private static Script refused(Bytes body, int status) {
        return Checks.responds(post -> request(post).with(Request.LENGTH, "0"), body, status, "");
    }

    private static byte[] heartbeat(Subject subject, long from, long to) {
        return RaftMessage.of(MessageType.MsgHeartbeat, from, to)
                .term(subject.nextTerm())
                .context(subject.nextMark())
                .bytes();
    }

    private static void taken(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        long mark = subject.nextMark();
        byte[] message = subject.heartbeat(mark).bytes();
        Response response =
                subject.ask(request(subject).with(Request.LENGTH, Integer.toString(message.length)), message);
        Checks.expect(response, 204, "");
        subject.takenBefore(mark);
    }

    private static void digest(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        byte[] other = subject.heartbeat(subject.nextMark()).bytes();
        long mark = subject.nextMark();
        byte[] message = subject.heartbeat(mark).bytes();
        Request request = request(subject).with("Content-Digest", Hash.crc32c(message));
        Response damaged = subject.ask(request.with(Request.LENGTH, Integer.toString(other.length)), other);
        if (damaged.status() == 204) {
            throw new NotOfferedException("checksums of posts");
        }
        Checks.expect(damaged, 400, "checksum mismatch");
        Checks.expect(subject.ask(request.with(Request.LENGTH, Integer.toString(message.length)), message), 204, "");
        if (!subject.takenBefore(mark).isEmpty()) {
            throw new BrokenRuleException("Raft got both");
        }
    }

    private static void takenChunked(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        long mark = subject.nextMark();
        try (HttpConnection connection = subject.connection()) {
            connection.send(request(subject).with(Request.ENCODING, "chunked"));
            connection.writeChunk(subject.heartbeat(mark).bytes());
            connection.endChunks();
            Checks.expect(connection.readResponse(), 204, "");
        }
        subject.takenBefore(mark);
    }

    private static void cut(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        byte[] message = subject.heartbeat(subject.nextMark()).bytes();
        try (HttpConnection connection = subject.connection()) {
            connection.send(request(subject).with(Request.LENGTH, Integer.toString(message.length + 1)));
            connection.write(message);
        }
        Checks.expectNewStream(subject, dev.rafthttp.conformance.wire.StreamKind.MESSAGE);
    }

    private static void linkHeartbeat(Subject subject) throws IOException, BrokenRuleException {
        byte[] message = RaftMessage.of(MessageType.MsgHeartbeat, 0, 0).bytes();
        Response response =
                subject.ask(request(subject).with(Request.LENGTH, Integer.toString(message.length)), message);
        if (response.status() < 400 || response.status() > 499) {
            throw new BrokenRuleException(response.toString());
        }
    }
}
