package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.NodeRaft;
import dev.rafthttp.conformance.member.PushedFeed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/** Test cases for acknowledgements on push streams. */
final class Acknowledgements {
    private static final StreamKind MESSAGE = StreamKind.MESSAGE;

    /** The sender reports the receiver as unreachable if no acknowledgement arrives within this timeout. */
    static final Duration SILENCE_TIMEOUT = Duration.ofMillis(1_500);

    private static final int MESSAGE_COUNT = 100;

    /**
     * The number of messages that are sent to trigger backpressure. A receiver cannot buffer this many messages while
     * Raft is blocked.
     */
    static final int BACKPRESSURE_MESSAGES = 20_000;

    private Acknowledgements() {}

    static List<Case> all() {
        String alive = "A receiver sends an acknowledgement at least every 500 ms"
                + " and is considered unreachable after 1.5 s of silence.";
        return List.of(
                Case.of(
                        "ack.idle",
                        Section.ACKNOWLEDGEMENTS,
                        alive,
                        "link heartbeats for 3 s, with no messages",
                        "acknowledgements with count 0, less than 1.5 s apart",
                        Acknowledgements::idle,
                        Precondition.PUSH),
                Case.of(
                        "ack.heartbeat",
                        Section.ACKNOWLEDGEMENTS,
                        "Each link heartbeat is acknowledged so that the sender can measure the round-trip time.",
                        "20 link heartbeats, each sent after the previous one is acknowledged",
                        "20 acknowledgements with count 0 within 5 s",
                        Acknowledgements::heartbeats,
                        Precondition.PUSH),
                Case.of(
                        "ack.count",
                        Section.ACKNOWLEDGEMENTS,
                        "An acknowledgement contains the number of delivered messages.",
                        "100 messages interleaved with link heartbeats",
                        "an acknowledgement with count 100",
                        Acknowledgements::counts,
                        Precondition.PUSH),
                Case.of(
                        "ack.rejected",
                        Section.ACKNOWLEDGEMENTS,
                        "A rejected message is not acknowledged.",
                        "three messages, the second addressed to another member",
                        "an acknowledgement with count 2",
                        Acknowledgements::rejected,
                        Precondition.PUSH),
                Case.of(
                        "ack.end",
                        Section.PUSH_DIALECT,
                        "A writer closes a stream gracefully by completing the request body.",
                        "100 messages followed by the last chunk",
                        "a final acknowledgement with count 100",
                        Acknowledgements::ended,
                        Precondition.PUSH),
                Case.of(
                        "ack.backpressure",
                        Section.ACKNOWLEDGEMENTS,
                        alive,
                        "20,000 messages while Raft is blocked for 3 s",
                        "acknowledgements arrive less than 1.5 s apart, and the count reaches 20,000",
                        Acknowledgements::backpressured,
                        Precondition.PUSH,
                        Precondition.NODE));
    }

    private static PushedFeed open(Subject subject) throws IOException {
        return subject.pushedFeed(MESSAGE);
    }

    private static void idle(Subject subject) throws IOException, ProtocolViolationException {
        try (PushedFeed feed = open(subject)) {
            expectAlive(subject, feed, 0);
        }
    }

    /** Reads acknowledgements for 3 s while keeping the stream alive. */
    private static void expectAlive(Subject subject, PushedFeed feed, long atMost)
            throws IOException, ProtocolViolationException {
        long end = System.nanoTime() + 2 * SILENCE_TIMEOUT.toNanos();
        while (System.nanoTime() < end) {
            long count = next(subject, feed);
            if (count > atMost) {
                throw new ProtocolViolationException(
                        "acknowledged message count " + count + " exceeds the expected maximum of " + atMost);
            }
        }
    }

    private static long next(Subject subject, PushedFeed feed) throws IOException, ProtocolViolationException {
        feed.keepAlive();
        try {
            return feed.acknowledged(subject.limit(SILENCE_TIMEOUT));
        } catch (SocketTimeoutException e) {
            throw new ProtocolViolationException("no acknowledgement received within 1.5 s");
        }
    }

    private static void heartbeats(Subject subject) throws IOException, ProtocolViolationException {
        try (PushedFeed feed = open(subject)) {
            long start = System.nanoTime();
            for (int i = 0; i < 20; i++) {
                feed.write(MESSAGE.linkHeartbeat());
                if (next(subject, feed) != 0) {
                    throw new ProtocolViolationException("link heartbeat was counted as a message");
                }
            }
            Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
            if (elapsed.compareTo(subject.limit(Duration.ofSeconds(5))) >= 0) {
                throw new ProtocolViolationException(
                        "link heartbeats were acknowledged too slowly: 20 round trips took " + elapsed.toMillis()
                                + " ms");
            }
        }
    }

    static void expectCount(Subject subject, PushedFeed feed, long count)
            throws IOException, ProtocolViolationException {
        long last = next(subject, feed);
        for (long start = System.nanoTime(); last != count; last = next(subject, feed)) {
            if (last > count
                    || System.nanoTime() - start
                            > 10 * subject.limit(SILENCE_TIMEOUT).toNanos()) {
                throw new ProtocolViolationException(
                        "acknowledged message count is " + last + " (expected " + count + ")");
            }
        }
    }

    private static void counts(Subject subject) throws IOException, ProtocolViolationException {
        try (PushedFeed feed = open(subject)) {
            for (int i = 0; i < MESSAGE_COUNT; i++) {
                feed.write(Checks.marked(subject, MESSAGE, subject.nextMark()));
                feed.write(MESSAGE.linkHeartbeat());
            }
            expectCount(subject, feed, MESSAGE_COUNT);
        }
    }

    private static void rejected(Subject subject) throws IOException, ProtocolViolationException {
        try (PushedFeed feed = open(subject)) {
            feed.write(Checks.marked(subject, MESSAGE, subject.nextMark()));
            feed.write(Checks.misaddressed(subject));
            feed.write(Checks.marked(subject, MESSAGE, subject.nextMark()));
            expectCount(subject, feed, 2);
            expectAlive(subject, feed, 2);
        }
    }

    private static void ended(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (PushedFeed feed = open(subject)) {
            long mark = 0;
            for (int i = 0; i < MESSAGE_COUNT; i++) {
                mark = subject.nextMark();
                feed.write(Checks.marked(subject, MESSAGE, mark));
            }
            byte[] rest = feed.end(subject.limit(SILENCE_TIMEOUT));
            long last = rest.length < Long.BYTES ? 0 : ByteBuffer.wrap(rest).getLong(rest.length - Long.BYTES);
            if (last != MESSAGE_COUNT) {
                throw new ProtocolViolationException(
                        "final acknowledged message count is " + last + " (expected " + MESSAGE_COUNT + ")");
            }
            subject.awaitDelivery(mark);
        }
    }

    private static void backpressured(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        NodeRaft raft = (NodeRaft) subject.raft();
        try (PushedFeed feed = open(subject)) {
            byte[][] frames = new byte[BACKPRESSURE_MESSAGES][];
            long last = 0;
            for (int i = 0; i < BACKPRESSURE_MESSAGES; i++) {
                last = subject.nextMark();
                frames[i] = Checks.marked(subject, MESSAGE, last);
            }
            raft.pause();
            try {
                feed.write(Frames.join(frames));
                expectAlive(subject, feed, BACKPRESSURE_MESSAGES - 1);
            } finally {
                raft.resume();
            }
            expectCount(subject, feed, BACKPRESSURE_MESSAGES);
            subject.awaitDelivery(last);
        }
    }
}
