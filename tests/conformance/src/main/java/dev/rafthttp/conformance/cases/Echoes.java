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
                        "Each byte is echoed immediately, and the response ends when the request body ends.",
                        "16 bytes, each sent after the previous one is echoed, then the terminating chunk",
                        "all 16 bytes are echoed, then the response ends",
                        Echoes::echoed,
                        Precondition.PUSH),
                Case.of(
                        "echo.too-long",
                        Section.ECHO,
                        "An echo request body is limited to 16 bytes.",
                        "17 bytes",
                        "the last byte is not echoed and the connection is closed",
                        Echoes::tooLong,
                        Precondition.PUSH),
                Case.of(
                        "echo.streams-unaffected",
                        Section.ECHO,
                        "An echo request does not affect open streams.",
                        "an echo request while both streams are open",
                        "both streams remain usable",
                        Echoes::streamsUnaffected,
                        Precondition.PUSH),
                Case.of(
                        "echo.other-recipient",
                        Section.CHECKS,
                        "An echo request is validated like a stream request.",
                        "an echo request with the wrong member ID in `X-Raft-To`",
                        "412 `to field mismatch`",
                        Echoes::misaddressed,
                        Precondition.PUSH));
    }

    private static Request request(Subject subject) {
        return subject.request("POST", "/raft/stream/echo")
                .with("Content-Type", "application/octet-stream")
                .with("Expect", "100-continue")
                .with(Request.ENCODING, "chunked");
    }

    /** Starts an echo request, exchanges the maximum number of bytes, and returns the remaining response body. */
    private static InputStream echo(Subject subject, HttpConnection connection)
            throws IOException, ProtocolViolationException {
        connection.send(request(subject));
        Headers headers = connection.readHeaders();
        if (headers.status() == 100) {
            headers = connection.readHeaders();
        }
        InputStream body = connection.body(headers);
        if (headers.status() != 200) {
            Response rejection = Response.of(headers, body);
            Checks.assumeSupported(rejection, "the echo endpoint");
            throw new ProtocolViolationException(rejection.toString());
        }
        for (int i = 1; i <= LIMIT; i++) {
            connection.writeChunk(new byte[] {(byte) i});
            int returned = body.read();
            if (returned != i) {
                throw new ProtocolViolationException(
                        returned < 0
                                ? "echo response ended before byte " + i
                                : "echoed byte does not match: sent " + i + ", received " + returned);
            }
        }
        return body;
    }

    private static void echoed(Subject subject) throws IOException, ProtocolViolationException {
        try (HttpConnection connection = subject.connection()) {
            InputStream rest = echo(subject, connection);
            connection.endChunks();
            if (rest.read() >= 0) {
                throw new ProtocolViolationException("echo returned more bytes than were sent");
            }
        }
    }

    private static void tooLong(Subject subject) throws IOException, ProtocolViolationException {
        try (HttpConnection connection = subject.connection()) {
            InputStream rest = echo(subject, connection);
            connection.writeChunk(new byte[1]);
            try {
                throw new ProtocolViolationException(
                        rest.read() < 0
                                ? "oversized echo request completed normally instead of being aborted"
                                : "echo response exceeded the 16-byte limit");
            } catch (EOFException | SocketException expected) {
                // Expected: the implementation closed the connection.
            }
        }
    }

    private static void streamsUnaffected(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        try (Feed msgApps = subject.feed(StreamKind.MSGAPP);
                Feed messages = subject.feed(StreamKind.MESSAGE)) {
            echoed(subject);
            Checks.expectNothingBefore(subject, msgApps, StreamKind.MSGAPP);
            Checks.expectNothingBefore(subject, messages, StreamKind.MESSAGE);
        }
    }

    private static void misaddressed(Subject subject) throws IOException, ProtocolViolationException {
        Response response = subject.exchange(
                request(subject).with(Request.TO, Long.toHexString(subject.ids().other())), Checks.EMPTY);
        Checks.assumeSupported(response, "the echo endpoint");
        Checks.expect(response, 412, "to field mismatch");
    }
}
