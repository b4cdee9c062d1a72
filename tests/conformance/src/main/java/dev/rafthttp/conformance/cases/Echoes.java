package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketException;
import java.util.List;

/** Test cases for the echo endpoint, which writers use to check that the network path supports streaming. */
final class Echoes {
    private static final int LIMIT = 16;

    private Echoes() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "echo.bytes",
                        Section.ECHO,
                        "Each byte returns at once, and the response ends with the request.",
                        "16 bytes, each after the echo of the one before, and the last chunk",
                        "the same bytes, and the end of the response",
                        Echoes::echoed,
                        Need.PUSH),
                Case.of(
                        "echo.too-long",
                        Section.ECHO,
                        "An echo has 16 bytes at most.",
                        "17 bytes",
                        "the last does not return, and the connection is closed",
                        Echoes::tooLong,
                        Need.PUSH),
                Case.of(
                        "echo.streams-stay",
                        Section.ECHO,
                        "The echo touches no stream.",
                        "an echo while both streams are open",
                        "both go on",
                        Echoes::beside,
                        Need.PUSH),
                Case.of(
                        "echo.other-addressee",
                        Section.CHECKS,
                        "The echo is checked as a stream is.",
                        "an echo with the ID of another member in `X-Raft-To`",
                        "412 `to field mismatch`",
                        Echoes::misaddressed,
                        Need.PUSH));
    }

    private static Request request(Subject subject) {
        return subject.request("POST", "/raft/stream/echo")
                .with("Content-Type", "application/octet-stream")
                .with("Expect", "100-continue")
                .with(Request.ENCODING, "chunked");
    }

    /** Starts an echo request, exchanges the maximum number of bytes, and returns the remaining response body. */
    private static InputStream echo(Subject subject, HttpConnection connection)
            throws IOException, BrokenRuleException {
        connection.send(request(subject));
        Headers headers = connection.readHeaders();
        if (headers.status() == 100) {
            headers = connection.readHeaders();
        }
        InputStream body = connection.body(headers);
        if (headers.status() != 200) {
            Response refusal = Response.of(headers, body);
            Checks.requireOffered(refusal, "the echo");
            throw new BrokenRuleException(refusal.toString());
        }
        for (int i = 1; i <= LIMIT; i++) {
            connection.writeChunk(new byte[] {(byte) i});
            int returned = body.read();
            if (returned != i) {
                throw new BrokenRuleException(
                        returned < 0
                                ? "the response ended before byte " + i
                                : "byte " + i + " returned as " + returned);
            }
        }
        return body;
    }

    private static void echoed(Subject subject) throws IOException, BrokenRuleException {
        try (HttpConnection connection = subject.connection()) {
            InputStream rest = echo(subject, connection);
            connection.endChunks();
            if (rest.read() >= 0) {
                throw new BrokenRuleException("more bytes than were sent");
            }
        }
    }

    private static void tooLong(Subject subject) throws IOException, BrokenRuleException {
        try (HttpConnection connection = subject.connection()) {
            InputStream rest = echo(subject, connection);
            connection.writeChunk(new byte[1]);
            try {
                throw new BrokenRuleException(rest.read() < 0 ? "the response ended properly" : "it returned");
            } catch (EOFException | SocketException cut) {
                // Expected: the implementation closed the connection.
            }
        }
    }

    private static void beside(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (Feed msgApps = subject.feed(StreamKind.MSGAPP);
                Feed messages = subject.feed(StreamKind.MESSAGE)) {
            echoed(subject);
            Checks.expectNothingBefore(subject, msgApps, StreamKind.MSGAPP);
            Checks.expectNothingBefore(subject, messages, StreamKind.MESSAGE);
        }
    }

    private static void misaddressed(Subject subject) throws IOException, BrokenRuleException {
        Response response = subject.ask(
                request(subject).with(Request.TO, Long.toHexString(subject.ids().other())), Checks.NOTHING);
        Checks.requireOffered(response, "the echo");
        Checks.expect(response, 412, "to field mismatch");
    }
}
