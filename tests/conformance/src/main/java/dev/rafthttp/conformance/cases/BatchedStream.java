package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.util.UUID;

/** A stream that the suite sends as batches, each on a connection of its own. Not for several threads. */
final class BatchedStream {
    static final String NAME = "X-Rafthttp-Stream";
    static final String OFFSET = "X-Rafthttp-Offset";
    static final String POSITION = "X-Rafthttp-Position";

    private final Subject subject;
    private final String path;
    private final String name = UUID.randomUUID().toString();
    private long offset;

    /** Sends nothing yet. */
    BatchedStream(Subject subject, StreamKind kind) {
        this.subject = subject;
        this.path = "/raft/stream/batch/" + (kind == StreamKind.MSGAPP ? "msgappv2" : "message");
    }

    /** Sends the first batch of a new stream. */
    static BatchedStream open(Subject subject, StreamKind kind) throws IOException, BrokenRuleException {
        BatchedStream stream = new BatchedStream(subject, kind);
        Response response = stream.ask(stream.first(), Checks.NOTHING);
        Checks.requireOffered(response, "batches");
        expectAck(response, "0 0 0");
        return stream;
    }

    /** Expects 204 with an acknowledgement. */
    static void expectAck(Response response, String numbers) throws BrokenRuleException {
        Checks.expect(response, 204, "");
        String ack = response.headers().field("x-rafthttp-ack");
        if (!ack.equals(numbers)) {
            throw new BrokenRuleException("the acknowledgement `" + ack + "` instead of `" + numbers + "`");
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

    /** Sends a batch, right or wrong, and leaves the offset as it is. */
    Response ask(Request request, byte[] body) throws IOException {
        return subject.ask(request.with(Request.LENGTH, Integer.toString(body.length)), body);
    }

    /** Sends the next bytes, and returns the response, which is 202 or 204. */
    Response offer(byte[] body) throws IOException, BrokenRuleException {
        Response response = ask(next(), body);
        if (response.status() != 202) {
            Checks.expect(response, 204, "");
        }
        offset += body.length;
        return response;
    }

    /** Sends the next bytes, and then empty batches until Raft has taken all. */
    Response send(byte[] body) throws IOException, BrokenRuleException {
        long end = System.nanoTime() + 10 * subject.limit(Acknowledgements.DEAD).toNanos();
        Response response = offer(body);
        while (response.status() == 202 && System.nanoTime() < end) {
            response = offer(Checks.NOTHING);
        }
        Checks.expect(response, 204, "");
        return response;
    }

    /** Sends the stream again from an earlier offset. The bytes must reach at least to its end. */
    Response resend(long from, byte[] body) throws IOException, BrokenRuleException {
        offset = from;
        return send(body);
    }
}
