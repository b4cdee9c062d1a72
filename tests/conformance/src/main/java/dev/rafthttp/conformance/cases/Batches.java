package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.NodeRaft;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.member.Taken;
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
        void run(Subject subject, BatchedStream stream) throws IOException, BrokenRuleException, InterruptedException;
    }

    static List<Case> all() {
        String joined = "The bodies of the batches, joined, are the bytes of the stream.";
        String limit = "A batch has 524,288 bytes at most.";
        String newest = "A newer stream of the same kind replaces the older one, of batches or not.";
        String corrupt = "A corrupt frame ends the stream.";
        return List.of(
                of(
                        "batch.counts",
                        "A response counts the delivered and refused messages, and the link heartbeats.",
                        "`first`; a message, two to another member and three link heartbeats; `last`",
                        "204 with `X-Rafthttp-Ack: 1 2 3`, and Raft gets the message",
                        Batches::counts),
                of(
                        "batch.cut-frame",
                        joined,
                        "a message, cut into three batches",
                        "Raft gets it with the third",
                        Batches::cut),
                Case.of(
                        "batch.state",
                        Section.BATCHES,
                        joined,
                        "a MsgApp frame, and an AppEntries frame in the next batch",
                        "Raft gets the second with the term and the index after the first",
                        Batches::continued,
                        Need.PUSH,
                        Need.MESSAGES),
                of(
                        "batch.repeated",
                        "A repeated batch delivers nothing twice.",
                        "`first`, a message and `last`, each twice, and a batch that overlaps the one before",
                        "204 each time, and Raft gets each message once",
                        Batches::repeated),
                of(
                        "batch.incomplete",
                        "A batch is taken only when its body is complete.",
                        "a batch without its last byte, the end of the connection, and other bytes at the same offset",
                        "Raft gets only the message of the complete batch",
                        Batches::incomplete),
                of(
                        "batch.gap",
                        "A batch continues where the stream stands.",
                        "a batch and a `last` at offset 1 of an empty stream",
                        "409 `offset mismatch`, and the stream goes on",
                        Batches::gap),
                of(
                        "batch.largest",
                        limit,
                        "a batch of 524,288 bytes",
                        "204, and Raft gets its message",
                        Batches::largest),
                of(
                        "batch.too-long",
                        limit,
                        "`Content-Length: 524289`",
                        "413 at once",
                        (subject, stream) -> Checks.expect(
                                subject.ask(
                                        stream.next().with(Request.LENGTH, Integer.toString(LIMIT + 1)),
                                        Checks.NOTHING),
                                413,
                                "raft message too large")),
                refused(
                        "batch.unknown-stream",
                        "a name that no `first` has opened",
                        request -> request.with(BatchedStream.NAME, "other"),
                        409,
                        NO_STREAM),
                invalid("batch.invalid-name", "the name `a_b`", request -> request.with(BatchedStream.NAME, "a_b")),
                invalid("batch.no-offset", "no offset", request -> request.without(BatchedStream.OFFSET)),
                invalid("batch.invalid-offset", "the offset -1", request -> request.with(BatchedStream.OFFSET, "-1")),
                invalid(
                        "batch.invalid-position",
                        "the position `middle`",
                        request -> request.with(BatchedStream.POSITION, "middle")),
                invalid(
                        "batch.first-with-body",
                        "the position `first`",
                        request -> request.with(BatchedStream.POSITION, "first")),
                refused(
                        "batch.other-cluster",
                        "another `X-Etcd-Cluster-ID`",
                        request -> request.with(Request.CLUSTER, "1"),
                        412,
                        "cluster ID mismatch"),
                of(
                        "batch.replaced",
                        newest,
                        "a second `first`, and a batch of the older stream",
                        "409 `no such stream`, and the newer stream works",
                        Batches::replaced),
                of(
                        "batch.changed",
                        newest,
                        "batches, a plain stream, and batches again",
                        "each closes the one before, and works",
                        Batches::changed),
                of(
                        "batch.corrupt",
                        corrupt,
                        "a frame that is no protobuf",
                        "409 `no such stream`, also for the next batch",
                        Batches::corrupt),
                of(
                        "batch.last-within-frame",
                        corrupt,
                        "three bytes of a frame, and `last`",
                        "409 `no such stream`",
                        Batches::endsEarly),
                Case.of(
                        "batch.unknown-extension",
                        Section.NEGOTIATION,
                        "The first batch negotiates, and unknown extensions are ignored.",
                        "a `first` that offers `no-such`",
                        "204 without an extension, and the stream works",
                        Batches::negotiated,
                        Need.PUSH),
                Case.of(
                        "batch.backpressure",
                        Section.BATCHES,
                        "Under backpressure the reader responds all the same, and takes no new bytes.",
                        "up to 20,000 messages, while Raft takes none",
                        "202 within 1.5 s, 409 `offset mismatch` for new bytes, and in the end 204 with all messages",
                        opened(Batches::backpressured),
                        Need.PUSH,
                        Need.NODE));
    }

    private static Case of(String id, String rule, String sent, String expected, Step step) {
        return Case.of(id, Section.BATCHES, rule, sent, expected, opened(step), Need.PUSH);
    }

    private static Script opened(Step step) {
        return subject -> step.run(subject, BatchedStream.open(subject, MESSAGE));
    }

    private static Case invalid(String id, String fault, UnaryOperator<Request> spoilt) {
        return refused(id, fault, spoilt, 400, "invalid batch");
    }

    private static Case refused(String id, String fault, UnaryOperator<Request> spoilt, int status, String words) {
        return of(
                id,
                "The headers of every batch are checked.",
                "a batch with a message and " + fault,
                status + " `" + words + "`, and the stream goes on",
                (subject, stream) -> {
                    Checks.expect(stream.ask(spoilt.apply(stream.next()), message(subject)), status, words);
                    expectFirstMessage(subject, stream);
                });
    }

    private static byte[] message(Subject subject) {
        return Checks.marked(subject, MESSAGE, subject.nextMark());
    }

    /** Sends a message and asserts that it is the first one delivered on the stream. */
    private static void expectFirstMessage(Subject subject, BatchedStream stream)
            throws IOException, BrokenRuleException, InterruptedException {
        long mark = subject.nextMark();
        BatchedStream.expectAck(stream.send(Checks.marked(subject, MESSAGE, mark)), "1 0 0");
        expectNext(subject, mark);
    }

    private static void expectNext(Subject subject, long mark)
            throws IOException, BrokenRuleException, InterruptedException {
        List<Taken> before = subject.takenBefore(mark);
        if (!before.isEmpty()) {
            throw new BrokenRuleException("Raft also got " + before);
        }
    }

    private static void counts(Subject subject, BatchedStream stream)
            throws IOException, BrokenRuleException, InterruptedException {
        long mark = subject.nextMark();
        byte[] wrong = Checks.misaddressed(subject);
        byte[] heartbeat = MESSAGE.linkHeartbeat();
        BatchedStream.expectAck(
                stream.send(Frames.join(
                        heartbeat, wrong, Checks.marked(subject, MESSAGE, mark), heartbeat, wrong, heartbeat)),
                "1 2 3");
        expectNext(subject, mark);
        BatchedStream.expectAck(stream.ask(stream.last(), Checks.NOTHING), "1 2 3");
    }

    private static void cut(Subject subject, BatchedStream stream)
            throws IOException, BrokenRuleException, InterruptedException {
        long mark = subject.nextMark();
        byte[] frame = Checks.marked(subject, MESSAGE, mark);
        BatchedStream.expectAck(stream.send(Arrays.copyOf(frame, 3)), "0 0 0");
        BatchedStream.expectAck(stream.send(Arrays.copyOfRange(frame, 3, frame.length - 1)), "0 0 0");
        BatchedStream.expectAck(stream.send(Arrays.copyOfRange(frame, frame.length - 1, frame.length)), "1 0 0");
        expectNext(subject, mark);
    }

    private static void continued(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        BatchedStream stream = BatchedStream.open(subject, StreamKind.MSGAPP);
        RaftMessage whole = MsgAppFrames.expected(subject, 7, 10, 9).entry(MsgAppFrames.entry(11));
        stream.send(Frames.msgApp(whole.bytes()));
        stream.send(Frames.appEntries(List.of(MsgAppFrames.entry(12)), 11));
        MsgAppFrames.expectTaken(subject, whole);
        MsgAppFrames.expectTaken(
                subject, MsgAppFrames.expected(subject, 7, 11, 11).entry(MsgAppFrames.entry(12)));
    }

    private static void repeated(Subject subject, BatchedStream stream)
            throws IOException, BrokenRuleException, InterruptedException {
        long first = subject.nextMark();
        long second = subject.nextMark();
        byte[] frame = Checks.marked(subject, MESSAGE, first);
        BatchedStream.expectAck(stream.ask(stream.first(), Checks.NOTHING), "0 0 0");
        BatchedStream.expectAck(stream.send(frame), "1 0 0");
        BatchedStream.expectAck(stream.resend(0, frame), "1 0 0");
        BatchedStream.expectAck(stream.resend(0, Frames.join(frame, Checks.marked(subject, MESSAGE, second))), "2 0 0");
        BatchedStream.expectAck(stream.ask(stream.last(), Checks.NOTHING), "2 0 0");
        BatchedStream.expectAck(stream.ask(stream.last(), Checks.NOTHING), "2 0 0");
        expectNext(subject, first);
        expectNext(subject, second);
    }

    private static void incomplete(Subject subject, BatchedStream stream)
            throws IOException, BrokenRuleException, InterruptedException {
        byte[] frame = message(subject);
        try (HttpConnection connection = subject.connection()) {
            connection.send(stream.next().with(Request.LENGTH, Integer.toString(frame.length + 1)));
            connection.write(frame);
        }
        expectFirstMessage(subject, stream);
    }

    private static void gap(Subject subject, BatchedStream stream)
            throws IOException, BrokenRuleException, InterruptedException {
        Checks.expect(stream.ask(stream.at(1), message(subject)), 409, "offset mismatch");
        Checks.expect(
                stream.ask(stream.at(1).with(BatchedStream.POSITION, "last"), Checks.NOTHING), 409, "offset mismatch");
        expectFirstMessage(subject, stream);
    }

    private static void largest(Subject subject, BatchedStream stream)
            throws IOException, BrokenRuleException, InterruptedException {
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
            throws IOException, BrokenRuleException, InterruptedException {
        BatchedStream newer = BatchedStream.open(subject, MESSAGE);
        Checks.expect(older.ask(older.next(), message(subject)), 409, NO_STREAM);
        expectFirstMessage(subject, newer);
    }

    private static void changed(Subject subject, BatchedStream older)
            throws IOException, BrokenRuleException, InterruptedException {
        try (Feed plain = subject.feed(MESSAGE)) {
            Checks.expectNothingBefore(subject, plain, MESSAGE);
            Checks.expect(older.ask(older.next(), message(subject)), 409, NO_STREAM);
            expectFirstMessage(subject, BatchedStream.open(subject, MESSAGE));
            if (!plain.endsWithin(subject.limit(Acknowledgements.DEAD))) {
                throw new BrokenRuleException("the plain stream stayed open");
            }
        }
    }

    private static void corrupt(Subject subject, BatchedStream stream) throws IOException, BrokenRuleException {
        byte[] frame = Frames.message(new byte[] {-1, -1, -1});
        Checks.expect(stream.ask(stream.next(), frame), 409, NO_STREAM);
        Checks.expect(stream.ask(stream.at(frame.length), message(subject)), 409, NO_STREAM);
    }

    private static void endsEarly(Subject subject, BatchedStream stream) throws IOException, BrokenRuleException {
        stream.send(Arrays.copyOf(message(subject), 3));
        Checks.expect(stream.ask(stream.last(), Checks.NOTHING), 409, NO_STREAM);
    }

    private static void negotiated(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        BatchedStream stream = new BatchedStream(subject, MESSAGE);
        Response response = stream.ask(stream.first().with(Request.EXTENSIONS, "no-such"), Checks.NOTHING);
        Checks.requireOffered(response, "batches");
        BatchedStream.expectAck(response, "0 0 0");
        Extensions.expectInUse(response.headers(), Set.of());
        expectFirstMessage(subject, stream);
    }

    private static void backpressured(Subject subject, BatchedStream stream)
            throws IOException, BrokenRuleException, InterruptedException {
        NodeRaft raft = (NodeRaft) subject.raft();
        byte[][] frames = new byte[1_000][];
        long last = 0;
        int sent = 0;
        raft.pause();
        try {
            for (int status = 204; status == 204 && sent < Acknowledgements.MANY; sent += frames.length) {
                for (int i = 0; i < frames.length; i++) {
                    last = subject.nextMark();
                    frames[i] = Checks.marked(subject, MESSAGE, last);
                }
                status = stream.offer(Frames.join(frames)).status();
            }
            long start = System.nanoTime();
            Checks.expect(stream.offer(Checks.NOTHING), 202, "");
            if (System.nanoTime() - start > subject.limit(Acknowledgements.DEAD).toNanos()) {
                throw new BrokenRuleException("no response for 1.5 s");
            }
            Checks.expect(stream.ask(stream.next(), MESSAGE.linkHeartbeat()), 409, "offset mismatch");
        } finally {
            raft.resume();
        }
        BatchedStream.expectAck(stream.send(Checks.NOTHING), sent + " 0 0");
        subject.takenBefore(last);
    }
}
