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
    static final Duration DEAD = Duration.ofMillis(1_500);

    private static final int SOME = 100;

    /** Exceeds the number of messages that a receiver buffers while Raft is blocked. */
    static final int MANY = 20_000;

    private Acknowledgements() {}

    static List<Case> all() {
        String alive =
                "Acknowledgements come at least every 500 ms. 1.5 s without one mean that the receiver is unreachable.";
        return List.of(
                Case.of(
                        "ack.idle",
                        Section.ACKNOWLEDGEMENTS,
                        alive,
                        "an open stream, and only link heartbeats for 3 s",
                        "never 1.5 s without an acknowledgement, each of 0 messages",
                        Acknowledgements::idle,
                        Need.PUSH),
                Case.of(
                        "ack.heartbeat",
                        Section.ACKNOWLEDGEMENTS,
                        "Each link heartbeat is acknowledged, which measures the way there and back.",
                        "20 link heartbeats, each after the acknowledgement of the one before",
                        "20 acknowledgements in less than 5 s, each of 0 messages",
                        Acknowledgements::heartbeats,
                        Need.PUSH),
                Case.of(
                        "ack.count",
                        Section.ACKNOWLEDGEMENTS,
                        "An acknowledgement is the number of messages that have been delivered.",
                        "100 messages, and link heartbeats between them",
                        "an acknowledgement of 100",
                        Acknowledgements::counts,
                        Need.PUSH),
                Case.of(
                        "ack.refused",
                        Section.ACKNOWLEDGEMENTS,
                        "A message that is not given to Raft is not acknowledged.",
                        "a message, one to another member, and a third",
                        "an acknowledgement of 2",
                        Acknowledgements::refused,
                        Need.PUSH),
                Case.of(
                        "ack.end",
                        Section.PUSH_DIALECT,
                        "A writer ends a stream without a loss by ending its body.",
                        "100 messages, and the last chunk",
                        "the response ends with an acknowledgement of 100",
                        Acknowledgements::ended,
                        Need.PUSH),
                Case.of(
                        "ack.backpressure",
                        Section.ACKNOWLEDGEMENTS,
                        alive,
                        "20,000 messages, while Raft takes none for 3 s",
                        "never 1.5 s without an acknowledgement, and in the end one of 20,000",
                        Acknowledgements::backpressured,
                        Need.PUSH,
                        Need.NODE));
    }

    private static PushedFeed open(Subject subject) throws IOException {
        return subject.pushedFeed(MESSAGE);
    }

    private static void idle(Subject subject) throws IOException, BrokenRuleException {
        try (PushedFeed feed = open(subject)) {
            expectAlive(subject, feed, 0);
        }
    }

    /** Reads acknowledgements for 3 s while keeping the stream alive. */
    private static void expectAlive(Subject subject, PushedFeed feed, long atMost)
            throws IOException, BrokenRuleException {
        long end = System.nanoTime() + 2 * DEAD.toNanos();
        while (System.nanoTime() < end) {
            long count = next(subject, feed);
            if (count > atMost) {
                throw new BrokenRuleException("an acknowledgement of " + count);
            }
        }
    }

    private static long next(Subject subject, PushedFeed feed) throws IOException, BrokenRuleException {
        feed.keepAlive();
        try {
            return feed.acknowledged(subject.limit(DEAD));
        } catch (SocketTimeoutException silence) {
            throw new BrokenRuleException("no acknowledgement for 1.5 s");
        }
    }

    private static void heartbeats(Subject subject) throws IOException, BrokenRuleException {
        try (PushedFeed feed = open(subject)) {
            long start = System.nanoTime();
            for (int i = 0; i < 20; i++) {
                feed.write(MESSAGE.linkHeartbeat());
                if (next(subject, feed) != 0) {
                    throw new BrokenRuleException("a link heartbeat counted as a message");
                }
            }
            Duration took = Duration.ofNanos(System.nanoTime() - start);
            if (took.compareTo(subject.limit(Duration.ofSeconds(5))) >= 0) {
                throw new BrokenRuleException("they took " + took.toMillis() + " ms");
            }
        }
    }

    static void expectCount(Subject subject, PushedFeed feed, long count) throws IOException, BrokenRuleException {
        long last = next(subject, feed);
        for (long start = System.nanoTime(); last != count; last = next(subject, feed)) {
            if (last > count
                    || System.nanoTime() - start > 10 * subject.limit(DEAD).toNanos()) {
                throw new BrokenRuleException("an acknowledgement of " + last);
            }
        }
    }

    private static void counts(Subject subject) throws IOException, BrokenRuleException {
        try (PushedFeed feed = open(subject)) {
            for (int i = 0; i < SOME; i++) {
                feed.write(Checks.marked(subject, MESSAGE, subject.nextMark()));
                feed.write(MESSAGE.linkHeartbeat());
            }
            expectCount(subject, feed, SOME);
        }
    }

    private static void refused(Subject subject) throws IOException, BrokenRuleException {
        try (PushedFeed feed = open(subject)) {
            feed.write(Checks.marked(subject, MESSAGE, subject.nextMark()));
            feed.write(Checks.misaddressed(subject));
            feed.write(Checks.marked(subject, MESSAGE, subject.nextMark()));
            expectCount(subject, feed, 2);
            expectAlive(subject, feed, 2);
        }
    }

    private static void ended(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (PushedFeed feed = open(subject)) {
            long mark = 0;
            for (int i = 0; i < SOME; i++) {
                mark = subject.nextMark();
                feed.write(Checks.marked(subject, MESSAGE, mark));
            }
            byte[] rest = feed.end(subject.limit(DEAD));
            long last = rest.length < Long.BYTES ? 0 : ByteBuffer.wrap(rest).getLong(rest.length - Long.BYTES);
            if (last != SOME) {
                throw new BrokenRuleException("the last acknowledgement was of " + last);
            }
            subject.takenBefore(mark);
        }
    }

    private static void backpressured(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        NodeRaft raft = (NodeRaft) subject.raft();
        try (PushedFeed feed = open(subject)) {
            byte[][] frames = new byte[MANY][];
            long last = 0;
            for (int i = 0; i < MANY; i++) {
                last = subject.nextMark();
                frames[i] = Checks.marked(subject, MESSAGE, last);
            }
            raft.pause();
            try {
                feed.write(Frames.join(frames));
                expectAlive(subject, feed, MANY - 1);
            } finally {
                raft.resume();
            }
            expectCount(subject, feed, MANY);
            subject.takenBefore(last);
        }
    }
}
