package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.member.Delivery;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.NodeRaft;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Test cases for push streams that are sent as a series of finite requests. */
final class Batches {
    private static final StreamKind MESSAGE = StreamKind.MESSAGE;
    private static final int LIMIT = 512 << 10;
    private static final String NO_STREAM = "no such stream";

    private Batches() {}

    /** The body of a test case that needs an open stream. */
    private interface Step {
        void run(Subject subject, BatchedStream stream)
                throws IOException, ProtocolViolationException, InterruptedException;
    }

    static List<Case> all() {
        String joined = "A stream is the concatenation of its batch bodies.";
        String limit = "The maximum batch size is 524,288 bytes.";
        String newest = "A new stream replaces an existing stream of the same kind, whether batched or plain.";
        String corrupt = "A corrupt frame closes the stream.";
        return List.of(
                of(
                        "batch.counts",
                        "A response reports the number of delivered messages, rejected messages and link heartbeats.",
                        "one valid message, two misaddressed messages and three link heartbeats",
                        "204 with `X-Rafthttp-Ack: 1 2 3`; the message is delivered",
                        Batches::counts),
                of(
                        "batch.cut-frame",
                        joined,
                        "a message split across three batches",
                        "the message is delivered after the third batch",
                        Batches::cut),
                Case.of(
                        "batch.state",
                        Section.BATCHES,
                        joined,
                        "a MsgApp frame, then an AppEntries frame in the next batch",
                        "the second message is decoded using the term and index of the first",
                        Batches::continued,
                        Precondition.PUSH,
                        Precondition.MESSAGES),
                of(
                        "batch.repeated",
                        "A retransmitted batch is not delivered twice.",
                        "a duplicate data batch, an overlapping batch, then a duplicate closing batch",
                        "204 for every batch; each message is delivered once",
                        Batches::repeated),
                of(
                        "batch.incomplete",
                        "A batch is accepted only if its body is complete.",
                        "a truncated batch, a disconnect, then a different batch at the same offset",
                        "only the message in the complete batch is delivered",
                        Batches::incomplete),
                of(
                        "batch.gap",
                        "A batch must start at the current stream offset.",
                        "a data batch and a closing batch at offset 1 of an empty stream",
                        "409 `offset mismatch`; the stream remains usable",
                        Batches::gap),
                of(
                        "batch.largest",
                        limit,
                        "a batch of 524,288 bytes",
                        "204; the message is delivered",
                        Batches::largest),
                of(
                        "batch.too-long",
                        limit,
                        "`Content-Length: 524289`",
                        "413 before the body is sent",
                        (subject, stream) -> Checks.expect(
                                subject.exchange(
                                        stream.next().with(Request.LENGTH, Integer.toString(LIMIT + 1)), Checks.EMPTY),
                                413,
                                "raft message too large")),
                rejected(
                        "batch.unknown-stream",
                        "an unknown stream name",
                        request -> request.with(BatchedStream.NAME, "other"),
                        409,
                        NO_STREAM),
                invalid(
                        "batch.invalid-name",
                        "the invalid stream name `a_b`",
                        request -> request.with(BatchedStream.NAME, "a_b")),
                invalid("batch.no-offset", "no offset", request -> request.without(BatchedStream.OFFSET)),
                invalid("batch.invalid-offset", "an offset of -1", request -> request.with(BatchedStream.OFFSET, "-1")),
                invalid(
                        "batch.invalid-position",
                        "the position header set to `middle`",
                        request -> request.with(BatchedStream.POSITION, "middle")),
                invalid(
                        "batch.first-with-body",
                        "the position header set to `first`",
                        request -> request.with(BatchedStream.POSITION, "first")),
                rejected(
                        "batch.other-cluster",
                        "a different `X-Etcd-Cluster-ID`",
                        request -> request.with(Request.CLUSTER, "1"),
                        412,
                        "cluster ID mismatch"),
                of(
                        "batch.replaced",
                        newest,
                        "an opening batch for a new stream, then a batch for the old stream",
                        "409 `no such stream`; the new stream is usable",
                        Batches::replaced),
                of(
                        "batch.changed",
                        newest,
                        "a batched stream, a plain stream, then another batched stream",
                        "each stream replaces the previous one and delivers messages",
                        Batches::changed),
                of(
                        "batch.corrupt",
                        corrupt,
                        "a frame with invalid protobuf",
                        "409 `no such stream` for this batch and the next one",
                        Batches::corrupt),
                of(
                        "batch.last-within-frame",
                        corrupt,
                        "the first three bytes of a frame, then a closing batch",
                        "409 `no such stream`",
                        Batches::lastWithinFrame),
                Case.of(
                        "batch.unknown-extension",
                        Section.NEGOTIATION,
                        "Extensions are negotiated in the first batch. Unknown extensions are ignored.",
                        "an opening batch that offers the unknown extension `no-such`",
                        "204 with no extensions; the stream is usable",
                        Batches::negotiated,
                        Precondition.PUSH),
                Case.of(
                        "batch.backpressure",
                        Section.BATCHES,
                        "Under backpressure, the reader still responds but accepts no new bytes.",
                        "up to 20,000 messages while Raft is blocked",
                        "202 within 1.5 s; 409 `offset mismatch` for new bytes; 204 once Raft resumes",
                        opened(Batches::backpressured),
                        Precondition.PUSH,
                        Precondition.NODE));
    }

    private static Case of(String id, String rule, String sent, String expected, Step step) {
        return Case.of(id, Section.BATCHES, rule, sent, expected, opened(step), Precondition.PUSH);
    }

    private static Script opened(Step step) {
        return subject -> step.run(subject, BatchedStream.open(subject, MESSAGE));
    }

    private static Case invalid(String id, String fault, UnaryOperator<Request> mutation) {
        return rejected(id, fault, mutation, 400, "invalid batch");
    }

    private static Case rejected(
            String id, String fault, UnaryOperator<Request> mutation, int status, String bodyPrefix) {
        return of(
                id,
                "The headers of every batch are validated.",
                "a batch with a message and " + fault,
                status + " `" + bodyPrefix + "`; the stream remains usable",
                (subject, stream) -> {
                    Checks.expect(stream.exchange(mutation.apply(stream.next()), message(subject)), status, bodyPrefix);
                    expectFirstMessage(subject, stream);
                });
    }

    private static byte[] message(Subject subject) {
        return Checks.marked(subject, MESSAGE, subject.nextMark());
    }

    /** Sends a message and asserts that it is the first one delivered on the stream. */
    private static void expectFirstMessage(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException, InterruptedException {
        long mark = subject.nextMark();
        BatchedStream.expectAck(stream.send(Checks.marked(subject, MESSAGE, mark)), "1 0 0");
        expectNext(subject, mark);
    }

    private static void expectNext(Subject subject, long mark)
            throws IOException, ProtocolViolationException, InterruptedException {
        List<Delivery> before = subject.awaitDelivery(mark);
        if (!before.isEmpty()) {
            throw new ProtocolViolationException("unexpected messages delivered: " + before);
        }
    }

    private static void counts(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException, InterruptedException {
        long mark = subject.nextMark();
        byte[] wrong = Checks.misaddressed(subject);
        byte[] heartbeat = MESSAGE.linkHeartbeat();
        BatchedStream.expectAck(
                stream.send(Frames.join(
                        heartbeat, wrong, Checks.marked(subject, MESSAGE, mark), heartbeat, wrong, heartbeat)),
                "1 2 3");
        expectNext(subject, mark);
        BatchedStream.expectAck(stream.exchange(stream.last(), Checks.EMPTY), "1 2 3");
    }

    private static void cut(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException, InterruptedException {
        long mark = subject.nextMark();
        byte[] frame = Checks.marked(subject, MESSAGE, mark);
        BatchedStream.expectAck(stream.send(Arrays.copyOf(frame, 3)), "0 0 0");
        BatchedStream.expectAck(stream.send(Arrays.copyOfRange(frame, 3, frame.length - 1)), "0 0 0");
        BatchedStream.expectAck(stream.send(Arrays.copyOfRange(frame, frame.length - 1, frame.length)), "1 0 0");
        expectNext(subject, mark);
    }

    private static void continued(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        BatchedStream stream = BatchedStream.open(subject, StreamKind.MSGAPP);
        RaftMessage whole = MsgAppFrames.expected(subject, 7, 10, 9).entry(MsgAppFrames.entry(11));
        stream.send(Frames.msgApp(whole.bytes()));
        stream.send(Frames.appEntries(List.of(MsgAppFrames.entry(12)), 11));
        MsgAppFrames.expectDelivered(subject, whole);
        MsgAppFrames.expectDelivered(
                subject, MsgAppFrames.expected(subject, 7, 11, 11).entry(MsgAppFrames.entry(12)));
    }

    private static void repeated(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException, InterruptedException {
        long first = subject.nextMark();
        long second = subject.nextMark();
        byte[] frame = Checks.marked(subject, MESSAGE, first);
        BatchedStream.expectAck(stream.exchange(stream.first(), Checks.EMPTY), "0 0 0");
        BatchedStream.expectAck(stream.send(frame), "1 0 0");
        BatchedStream.expectAck(stream.resend(0, frame), "1 0 0");
        BatchedStream.expectAck(stream.resend(0, Frames.join(frame, Checks.marked(subject, MESSAGE, second))), "2 0 0");
        BatchedStream.expectAck(stream.exchange(stream.last(), Checks.EMPTY), "2 0 0");
        BatchedStream.expectAck(stream.exchange(stream.last(), Checks.EMPTY), "2 0 0");
        expectNext(subject, first);
        expectNext(subject, second);
    }

    private static void incomplete(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException, InterruptedException {
        byte[] frame = message(subject);
        try (HttpConnection connection = subject.connection()) {
            connection.send(stream.next().with(Request.LENGTH, Integer.toString(frame.length + 1)));
            connection.write(frame);
        }
        expectFirstMessage(subject, stream);
    }

    private static void gap(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException, InterruptedException {
        Checks.expect(stream.exchange(stream.at(1), message(subject)), 409, "offset mismatch");
        Checks.expect(
                stream.exchange(stream.at(1).with(BatchedStream.POSITION, "last"), Checks.EMPTY),
                409,
                "offset mismatch");
        expectFirstMessage(subject, stream);
    }

    private static void largest(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException, InterruptedException {
        long mark = subject.nextMark();
        // Pad the batch with the start of a frame that is never completed.
        byte[] frames = Frames.join(
                Checks.marked(subject, MESSAGE, mark),
                Frames.message(subject.app(1)
                        .entry(RaftMessage.entryOf(1, 1, new byte[LIMIT]))
                        .bytes()));
        BatchedStream.expectAck(stream.send(Arrays.copyOf(frames, LIMIT)), "1 0 0");
        expectNext(subject, mark);
    }

    private static void replaced(Subject subject, BatchedStream older)
            throws IOException, ProtocolViolationException, InterruptedException {
        BatchedStream newer = BatchedStream.open(subject, MESSAGE);
        Checks.expect(older.exchange(older.next(), message(subject)), 409, NO_STREAM);
        expectFirstMessage(subject, newer);
    }

    private static void changed(Subject subject, BatchedStream older)
            throws IOException, ProtocolViolationException, InterruptedException {
        try (Feed plain = subject.feed(MESSAGE)) {
            Checks.expectNothingBefore(subject, plain, MESSAGE);
            Checks.expect(older.exchange(older.next(), message(subject)), 409, NO_STREAM);
            expectFirstMessage(subject, BatchedStream.open(subject, MESSAGE));
            if (!plain.endsWithin(subject.limit(Acknowledgements.SILENCE_TIMEOUT))) {
                throw new ProtocolViolationException("replaced plain stream was not closed");
            }
        }
    }

    private static void corrupt(Subject subject, BatchedStream stream) throws IOException, ProtocolViolationException {
        byte[] frame = Frames.message(new byte[] {-1, -1, -1});
        Checks.expect(stream.exchange(stream.next(), frame), 409, NO_STREAM);
        Checks.expect(stream.exchange(stream.at(frame.length), message(subject)), 409, NO_STREAM);
    }

    private static void lastWithinFrame(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException {
        stream.send(Arrays.copyOf(message(subject), 3));
        Checks.expect(stream.exchange(stream.last(), Checks.EMPTY), 409, NO_STREAM);
    }

    private static void negotiated(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        BatchedStream stream = new BatchedStream(subject, MESSAGE);
        Response response = stream.exchange(stream.first().with(Request.EXTENSIONS, "no-such"), Checks.EMPTY);
        Checks.assumeSupported(response, "batches");
        BatchedStream.expectAck(response, "0 0 0");
        Extensions.expectInUse(response.headers(), Set.of());
        expectFirstMessage(subject, stream);
    }

    private static void backpressured(Subject subject, BatchedStream stream)
            throws IOException, ProtocolViolationException, InterruptedException {
        NodeRaft raft = (NodeRaft) subject.raft();
        byte[][] frames = new byte[1_000][];
        long last = 0;
        int sent = 0;
        raft.pause();
        try {
            for (int status = 204;
                    status == 204 && sent < Acknowledgements.BACKPRESSURE_MESSAGES;
                    sent += frames.length) {
                for (int i = 0; i < frames.length; i++) {
                    last = subject.nextMark();
                    frames[i] = Checks.marked(subject, MESSAGE, last);
                }
                status = stream.offer(Frames.join(frames)).status();
            }
            long start = System.nanoTime();
            Checks.expect(stream.offer(Checks.EMPTY), 202, "");
            if (System.nanoTime() - start
                    > subject.limit(Acknowledgements.SILENCE_TIMEOUT).toNanos()) {
                throw new ProtocolViolationException("no response within 1.5 s");
            }
            Checks.expect(stream.exchange(stream.next(), MESSAGE.linkHeartbeat()), 409, "offset mismatch");
        } finally {
            raft.resume();
        }
        BatchedStream.expectAck(stream.send(Checks.EMPTY), sent + " 0 0");
        subject.awaitDelivery(last);
    }
}
