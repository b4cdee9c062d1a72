package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.member.Delivery;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/** Scripts and assertions shared by the test cases. */
final class Checks {
    static final byte[] EMPTY = new byte[0];

    /** Time allowed for the implementation to close a corrupt stream. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

    /** Builds the bytes to send, using the member IDs of the test run. */
    @FunctionalInterface
    interface Bytes extends Function<Subject, byte[]> {}

    private Checks() {}

    /** Returns a script that sends a request and verifies the response status and body prefix. */
    static Script responds(Function<Subject, Request> request, Bytes body, int status, String bodyPrefix) {
        return subject -> {
            byte[] bytes = body.apply(subject);
            Request headers = request.apply(subject);
            if (bytes.length > 0) {
                headers.with(Request.LENGTH, Integer.toString(bytes.length));
            }
            expect(subject.exchange(headers, bytes), status, bodyPrefix);
        };
    }

    static void expect(Response response, int status, String bodyPrefix) throws ProtocolViolationException {
        if (response.status() != status || !response.text().startsWith(bodyPrefix)) {
            throw new ProtocolViolationException(response.toString());
        }
    }

    /**
     * Returns a frame whose message contains {@code mark}, a unique number that is used to recognize the message when
     * it is delivered.
     */
    static byte[] marked(Subject subject, StreamKind kind, long mark) {
        return kind == StreamKind.MSGAPP
                ? Frames.msgApp(subject.app(mark).bytes())
                : Frames.message(subject.heartbeat(mark).bytes());
    }

    /** Returns a message frame that is addressed to the wrong member and must be rejected. */
    static byte[] misaddressed(Subject subject) {
        return Frames.message(RaftMessage.of(
                        MessageType.MsgHeartbeat,
                        subject.ids().peer(),
                        subject.ids().other())
                .bytes());
    }

    /** Skips the case if the response shows that an optional endpoint is not implemented. */
    static void assumeSupported(Response response, String part) {
        if (response.status() == 404 && response.text().equals("invalid path")) {
            throw new UnsupportedFeatureException(part);
        }
    }

    /**
     * Returns a script that sends the given frames and verifies that they are discarded and that the stream remains
     * usable.
     */
    static Script ignores(StreamKind kind, Bytes frames) {
        return subject -> {
            try (Feed feed = subject.feed(kind)) {
                feed.write(frames.apply(subject));
                expectNothingBefore(subject, feed, kind);
            }
        };
    }

    /** Returns a script that verifies that a streamed message is delivered to Raft unchanged. */
    static Script delivers(StreamKind kind, Function<Subject, RaftMessage> message) {
        return subject -> {
            byte[] bytes = message.apply(subject).bytes();
            try (Feed feed = subject.feed(kind)) {
                feed.write(kind == StreamKind.MSGAPP ? Frames.msgApp(bytes) : Frames.message(bytes));
                long mark = subject.nextMark();
                feed.write(marked(subject, kind, mark));
                List<Delivery> before = subject.awaitDelivery(mark, feed);
                if (!subject.raft().exposesMessages()) {
                    return;
                }
                // Proposals may be queued, so later messages can overtake them.
                expectOnly(bytes, before.isEmpty() ? List.of(subject.nextDelivery()) : before);
            }
        };
    }

    static void expectOnly(byte[] message, List<Delivery> delivered) throws ProtocolViolationException {
        Delivery sent = Delivery.message(message);
        if (!delivered.equals(List.of(sent))) {
            throw new ProtocolViolationException("sent " + sent + ", but Raft received " + delivered);
        }
    }

    /**
     * Returns a script that sends corrupt frames, and verifies that the implementation closes the stream and that a new
     * stream still works.
     */
    static Script closesStream(StreamKind kind, Bytes frames) {
        return subject -> {
            try (Feed feed = subject.feed(kind)) {
                expectClosed(subject, feed, frames.apply(subject));
            }
            expectNewStream(subject, kind);
        };
    }

    static void expectClosed(Subject subject, Feed feed, byte[] bytes) throws IOException, ProtocolViolationException {
        if (!isClosedBy(feed, bytes, subject.limit(CLOSE_TIMEOUT))) {
            throw new ProtocolViolationException("stream was not closed within " + CLOSE_TIMEOUT.toSeconds() + " s");
        }
    }

    private static boolean isClosedBy(Feed feed, byte[] bytes, Duration limit) throws IOException {
        try {
            feed.write(bytes);
        } catch (IOException ended) {
            // The implementation closed the stream before reading all bytes.
            return true;
        }
        return feed.endsWithin(limit);
    }

    /** Asserts that a new stream works and that no message from an earlier stream is delivered. */
    static void expectNewStream(Subject subject, StreamKind kind)
            throws ProtocolViolationException, IOException, InterruptedException {
        try (Feed next = subject.feed(kind)) {
            expectNothingBefore(subject, next, kind);
        }
    }

    /** Sends a uniquely numbered message and asserts that it is the next one delivered. */
    static void expectNothingBefore(Subject subject, Feed feed, StreamKind kind)
            throws ProtocolViolationException, IOException, InterruptedException {
        long mark = subject.nextMark();
        feed.write(marked(subject, kind, mark));
        List<Delivery> before = subject.awaitDelivery(mark, feed);
        if (!before.isEmpty()) {
            throw new ProtocolViolationException(
                    "unexpected messages delivered" + (subject.raft().exposesMessages() ? ": " + before : ""));
        }
    }
}
