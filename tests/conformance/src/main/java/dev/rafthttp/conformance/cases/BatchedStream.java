package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.util.UUID;

/** Sends a stream as a series of batches, using a new connection for each batch. Not thread-safe. */
final class BatchedStream {
    static final String NAME = "X-Rafthttp-Stream";
    static final String OFFSET = "X-Rafthttp-Offset";
    static final String POSITION = "X-Rafthttp-Position";

    private final Subject subject;
    private final String path;
    private final String name = UUID.randomUUID().toString();
    private long offset;

    BatchedStream(Subject subject, StreamKind kind) {
        this.subject = subject;
        this.path = "/raft/stream/batch/" + (kind == StreamKind.MSGAPP ? "msgappv2" : "message");
    }

    /** Sends the first batch of a new stream. */
    static BatchedStream open(Subject subject, StreamKind kind) throws IOException, ProtocolViolationException {
        BatchedStream stream = new BatchedStream(subject, kind);
        Response response = stream.exchange(stream.first(), Checks.EMPTY);
        Checks.assumeSupported(response, "batches");
        expectAck(response, "0 0 0");
        return stream;
    }

    /** Asserts that the response is a 204 with the given acknowledgement. */
    static void expectAck(Response response, String numbers) throws ProtocolViolationException {
        Checks.expect(response, 204, "");
        String ack = response.headers().field("x-rafthttp-ack");
        if (!ack.equals(numbers)) {
            throw new ProtocolViolationException(
                    "unexpected X-Rafthttp-Ack header `" + ack + "` (expected `" + numbers + "`)");
        }
    }

    Request first() {
        return at(0).with(POSITION, "first");
    }

    Request next() {
        return at(offset);
    }

    Request last() {
        return next().with(POSITION, "last");
    }

    Request at(long position) {
        return subject.request("POST", path)
                .with("Content-Type", "application/octet-stream")
                .with(NAME, name)
                .with(OFFSET, Long.toString(position));
    }

    /** Sends a batch, which may be invalid, without advancing the stream offset. */
    Response exchange(Request request, byte[] body) throws IOException {
        return subject.exchange(request.with(Request.LENGTH, Integer.toString(body.length)), body);
    }

    /** Sends the next batch and asserts that the status is 202 or 204. */
    Response offer(byte[] body) throws IOException, ProtocolViolationException {
        Response response = exchange(next(), body);
        if (response.status() != 202) {
            Checks.expect(response, 204, "");
        }
        offset += body.length;
        return response;
    }

    /** Sends the next batch, then polls with empty batches until Raft has accepted all messages. */
    Response send(byte[] body) throws IOException, ProtocolViolationException {
        long end = System.nanoTime()
                + 10 * subject.limit(Acknowledgements.SILENCE_TIMEOUT).toNanos();
        Response response = offer(body);
        while (response.status() == 202 && System.nanoTime() < end) {
            response = offer(Checks.EMPTY);
        }
        Checks.expect(response, 204, "");
        return response;
    }

    /**
     * Resends data starting at an earlier offset. The body must include all bytes that have been sent since that
     * offset.
     */
    Response resend(long from, byte[] body) throws IOException, ProtocolViolationException {
        offset = from;
        return send(body);
    }
}
