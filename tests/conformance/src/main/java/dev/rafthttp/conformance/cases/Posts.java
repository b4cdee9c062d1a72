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
    private static final String RULES = "A message with an invalid sender, recipient or type is rejected.";

    private Posts() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "post.message",
                        Section.POSTS,
                        "A 204 response means that Raft accepted the message.",
                        "a MsgHeartbeat",
                        "204; the message is delivered",
                        Posts::delivered),
                Case.of(
                        "post.chunked",
                        Section.POSTS,
                        "The request body may use chunked transfer encoding.",
                        "a MsgHeartbeat in a chunked body",
                        "204; the message is delivered",
                        Posts::deliveredChunked),
                Case.of(
                        "post.empty",
                        Section.POSTS,
                        "An empty message is invalid.",
                        "an empty body",
                        "400",
                        rejected(ignored -> Checks.EMPTY, 400)),
                Case.of(
                        "post.corrupt",
                        Section.POSTS,
                        "A malformed body is rejected.",
                        "invalid protobuf",
                        "400",
                        rejected(ignored -> new byte[] {-1, -1, -1}, 400)),
                Case.of(
                        "post.encoded",
                        Section.CHECKS,
                        "`POST /raft` does not support content encodings.",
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
                        "A posted message is limited to 64 MiB.",
                        "`Content-Length: 99999999999`",
                        "413 before the body is sent",
                        subject -> Checks.expect(
                                subject.exchange(request(subject).with(Request.LENGTH, "99999999999"), Checks.EMPTY),
                                413,
                                "")),
                Case.of(
                        "post.two-lengths",
                        Section.HEADERS,
                        "A request with conflicting headers is rejected.",
                        "`Content-Length: 1` and `Content-Length: 2`",
                        "400",
                        subject -> Checks.expect(
                                subject.exchange(
                                        request(subject).with(Request.LENGTH, "1\r\nContent-Length: 2"), new byte[2]),
                                400,
                                "")),
                Case.of(
                        "post.cut",
                        Section.POSTS,
                        "A message is not delivered if the request body is truncated.",
                        "a truncated body, then a disconnect",
                        "the message is not delivered",
                        Posts::cut),
                Case.of(
                        "post.other-to",
                        Section.POSTS,
                        RULES,
                        "a MsgHeartbeat addressed to another member",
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
                        "a MsgHeartbeat whose sender differs from `X-Server-From`",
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
                        rejected(
                                subject -> RaftMessage.of(
                                                MessageType.MsgHup,
                                                subject.ids().peer(),
                                                subject.ids().member())
                                        .bytes(),
                                400)),
                Case.of(
                        "post.link-heartbeat",
                        Section.POSTS,
                        "A link heartbeat is valid only on the message stream.",
                        "a link heartbeat (a MsgHeartbeat with `from` and `to` set to 0)",
                        "a 4xx status",
                        Posts::linkHeartbeat),
                Case.of(
                        "post.digest",
                        Section.POSTS,
                        "A posted message is accepted only if it matches its checksum.",
                        "a MsgHeartbeat with an incorrect `Content-Digest`, then one with the correct digest",
                        "400 `checksum mismatch`, then 204; only the second message is delivered",
                        Posts::digest,
                        Precondition.PUSH));
    }

    static Request request(Subject subject) {
        return subject.request("POST", "/raft").with("Content-Type", "application/protobuf");
    }

    private static Script rejected(Bytes body, int status) {
        return Checks.responds(post -> request(post).with(Request.LENGTH, "0"), body, status, "");
    }

    private static byte[] heartbeat(Subject subject, long from, long to) {
        return RaftMessage.of(MessageType.MsgHeartbeat, from, to)
                .term(subject.nextTerm())
                .context(subject.nextMark())
                .bytes();
    }

    private static void delivered(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        long mark = subject.nextMark();
        byte[] message = subject.heartbeat(mark).bytes();
        Response response =
                subject.exchange(request(subject).with(Request.LENGTH, Integer.toString(message.length)), message);
        Checks.expect(response, 204, "");
        subject.awaitDelivery(mark);
    }

    private static void digest(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        byte[] other = subject.heartbeat(subject.nextMark()).bytes();
        long mark = subject.nextMark();
        byte[] message = subject.heartbeat(mark).bytes();
        Request request = request(subject).with("Content-Digest", Hash.crc32c(message));
        Response damaged = subject.exchange(request.with(Request.LENGTH, Integer.toString(other.length)), other);
        if (damaged.status() == 204) {
            throw new UnsupportedFeatureException("checksums on posted messages");
        }
        Checks.expect(damaged, 400, "checksum mismatch");
        Checks.expect(
                subject.exchange(request.with(Request.LENGTH, Integer.toString(message.length)), message), 204, "");
        if (!subject.awaitDelivery(mark).isEmpty()) {
            throw new ProtocolViolationException("message was delivered despite a checksum mismatch");
        }
    }

    private static void deliveredChunked(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        long mark = subject.nextMark();
        try (HttpConnection connection = subject.connection()) {
            connection.send(request(subject).with(Request.ENCODING, "chunked"));
            connection.writeChunk(subject.heartbeat(mark).bytes());
            connection.endChunks();
            Checks.expect(connection.readResponse(), 204, "");
        }
        subject.awaitDelivery(mark);
    }

    private static void cut(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        byte[] message = subject.heartbeat(subject.nextMark()).bytes();
        try (HttpConnection connection = subject.connection()) {
            connection.send(request(subject).with(Request.LENGTH, Integer.toString(message.length + 1)));
            connection.write(message);
        }
        Checks.expectNewStream(subject, dev.rafthttp.conformance.wire.StreamKind.MESSAGE);
    }

    private static void linkHeartbeat(Subject subject) throws IOException, ProtocolViolationException {
        byte[] message = RaftMessage.of(MessageType.MsgHeartbeat, 0, 0).bytes();
        Response response =
                subject.exchange(request(subject).with(Request.LENGTH, Integer.toString(message.length)), message);
        if (response.status() < 400 || response.status() > 499) {
            throw new ProtocolViolationException(response.toString());
        }
    }
}
