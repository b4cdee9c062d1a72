package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.member.Taken;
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

/** Scripts that many cases share. */
final class Checks {
    static final byte[] NOTHING = new byte[0];

    /** Within this time a stream that cannot go on must be closed. */
    private static final Duration PROMPTLY = Duration.ofSeconds(3);

    /** The bytes to send, which depend on the members' IDs. */
    @FunctionalInterface
    interface Bytes extends Function<Subject, byte[]> {}

    private Checks() {}

    /** Sends a request, and expects a status and a body that begins with these words. */
    static Script responds(Function<Subject, Request> request, Bytes body, int status, String words) {
        return subject -> {
            byte[] bytes = body.apply(subject);
            Request headers = request.apply(subject);
            if (bytes.length > 0) {
                headers.with(Request.LENGTH, Integer.toString(bytes.length));
            }
            expect(subject.ask(headers, bytes), status, words);
        };
    }

    static void expect(Response response, int status, String words) throws BrokenRuleException {
        if (response.status() != status || !response.text().startsWith(words)) {
            throw new BrokenRuleException(response.toString());
        }
    }

    /** A message with a mark, as a frame of a stream. */
    static byte[] marked(Subject subject, StreamKind kind, long mark) {
        return kind == StreamKind.MSGAPP
                ? Frames.msgApp(subject.app(mark).bytes())
                : Frames.message(subject.heartbeat(mark).bytes());
    }

    /** A frame of the message stream whose message is to another member, and must be refused. */
    static byte[] misaddressed(Subject subject) {
        return Frames.message(RaftMessage.of(
                        MessageType.MsgHeartbeat,
                        subject.ids().peer(),
                        subject.ids().other())
                .bytes());
    }

    /** Skips the case if the implementation does not know the path of an optional part. */
    static void requireOffered(Response response, String part) {
        if (response.status() == 404 && response.text().equals("invalid path")) {
            throw new NotOfferedException(part);
        }
    }

    /** Sends frames that Raft must not get, and expects that the stream goes on. */
    static Script goesOn(StreamKind kind, Bytes frames) {
        return subject -> {
            try (Feed feed = subject.feed(kind)) {
                feed.write(frames.apply(subject));
                expectNothingBefore(subject, feed, kind);
            }
        };
    }

    /** Sends a message by a stream, and expects that Raft gets exactly that. */
    static Script delivers(StreamKind kind, Function<Subject, RaftMessage> message) {
        return subject -> {
            byte[] bytes = message.apply(subject).bytes();
            try (Feed feed = subject.feed(kind)) {
                feed.write(kind == StreamKind.MSGAPP ? Frames.msgApp(bytes) : Frames.message(bytes));
                long mark = subject.nextMark();
                feed.write(marked(subject, kind, mark));
                List<Taken> before = subject.takenBefore(mark, feed);
                if (!subject.raft().showsMessages()) {
                    return;
                }
                // A proposal may wait for others, and be passed by what is sent after it.
                expectOnly(bytes, before.isEmpty() ? List.of(subject.nextTaken()) : before);
            }
        };
    }

    static void expectOnly(byte[] message, List<Taken> taken) throws BrokenRuleException {
        Taken sent = Taken.message(message);
        if (!taken.equals(List.of(sent))) {
            throw new BrokenRuleException("sent " + sent + ", and Raft got " + taken);
        }
    }

    /** Sends frames that cannot be understood, and expects that the stream is closed and the next one works. */
    static Script ends(StreamKind kind, Bytes frames) {
        return subject -> {
            try (Feed feed = subject.feed(kind)) {
                expectEnd(subject, feed, frames.apply(subject));
            }
            expectNewStream(subject, kind);
        };
    }

    static void expectEnd(Subject subject, Feed feed, byte[] bytes) throws IOException, BrokenRuleException {
        if (!isEndedBy(feed, bytes, subject.limit(PROMPTLY))) {
            throw new BrokenRuleException(
                    "the stream stayed open for " + PROMPTLY.toSeconds() + " s, without a message");
        }
    }

    private static boolean isEndedBy(Feed feed, byte[] bytes, Duration limit) throws IOException {
        try {
            feed.write(bytes);
        } catch (IOException ended) {
            // The implementation has closed the stream before it has read all bytes.
            return true;
        }
        return feed.endsWithin(limit);
    }

    /** Opens a stream and expects that what is sent by it arrives, and nothing that was sent before. */
    static void expectNewStream(Subject subject, StreamKind kind)
            throws BrokenRuleException, IOException, InterruptedException {
        try (Feed next = subject.feed(kind)) {
            expectNothingBefore(subject, next, kind);
        }
    }

    /** Sends a mark, and expects that nothing is delivered before it. */
    static void expectNothingBefore(Subject subject, Feed feed, StreamKind kind)
            throws BrokenRuleException, IOException, InterruptedException {
        long mark = subject.nextMark();
        feed.write(marked(subject, kind, mark));
        List<Taken> before = subject.takenBefore(mark, feed);
        if (!before.isEmpty()) {
            throw new BrokenRuleException("Raft got " + (subject.raft().showsMessages() ? before : "it"));
        }
    }
}
