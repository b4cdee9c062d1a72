package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.cases.Case.Script;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/** Test cases for opening, keeping alive, replacing and closing streams. */
final class Streams {
    /** Read timeout for streams in etcd's dialect. */
    private static final Duration DEAD = Duration.ofSeconds(5);

    private static final Duration AT_ONCE = Duration.ofSeconds(2);

    private Streams() {}

    static List<Case> all() {
        String alive = "A link heartbeat keeps an idle stream alive: no byte for 5 s means that it is dead.";
        String newest = "A newer stream of the same kind replaces the older one, which is closed.";
        return List.of(
                Case.of(
                        "stream.accepted",
                        Section.ETCD_DIALECT,
                        "The response's headers are sent at once, and say who responds.",
                        "`GET /raft/stream/msgapp/{from}`",
                        "200 with `X-Server-Version` and `X-Etcd-Cluster-ID`",
                        Streams::accepted,
                        Need.ETCD),
                Case.of(
                        "stream.heartbeat-msgapp",
                        Section.TIMEOUTS,
                        alive,
                        "a request for the msgapp stream, and then nothing",
                        "a byte 0 within 5 s",
                        heartbeat(StreamKind.MSGAPP),
                        Need.ETCD),
                Case.of(
                        "stream.heartbeat-message",
                        Section.TIMEOUTS,
                        alive,
                        "a request for the message stream, and then nothing",
                        "a frame with a MsgHeartbeat from 0 to 0 within 5 s",
                        heartbeat(StreamKind.MESSAGE),
                        Need.ETCD),
                Case.of(
                        "stream.replaced",
                        Section.STREAMS,
                        newest,
                        "two requests for the msgapp stream",
                        "the first stream is closed",
                        Streams::replaced,
                        Need.ETCD),
                Case.of(
                        "stream.replaced-push",
                        Section.STREAMS,
                        newest,
                        "two `POST /raft/stream/message`",
                        "the first stream is closed, and the second one works",
                        Streams::replacedPush,
                        Need.PUSH),
                Case.of(
                        "stream.silent",
                        Section.TIMEOUTS,
                        alive,
                        "an open stream, and then nothing",
                        "it is closed within 8 s",
                        Streams::silent),
                Case.of(
                        "stream.bytewise",
                        Section.LIMITS,
                        "TCP may cut a stream anywhere.",
                        "a message on the message stream, each byte in a chunk of its own",
                        "Raft gets it",
                        Streams::bytewise));
    }

    private static void accepted(Subject subject) throws IOException, BrokenRuleException {
        try (HttpConnection connection = subject.connection()) {
            connection.within(subject.limit(AT_ONCE));
            connection.send(subject.pullAsOther(StreamKind.MSGAPP));
            Headers headers = connection.readHeaders();
            String cluster = Long.toHexString(subject.ids().cluster());
            if (headers.status() != 200
                    || headers.field("x-server-version").isEmpty()
                    || !headers.field("x-etcd-cluster-id").equals(cluster)) {
                throw new BrokenRuleException(headers.toString());
            }
        }
    }

    private static Script heartbeat(StreamKind kind) {
        return subject -> {
            try (HttpConnection connection = subject.connection()) {
                connection.send(subject.pullAsOther(kind));
                Headers headers = connection.readHeaders();
                if (headers.status() != 200) {
                    throw new BrokenRuleException(headers.start());
                }
                connection.within(subject.limit(DEAD));
                InputStream body = connection.body(headers);
                // Other messages, such as vote requests, may precede the link heartbeat.
                long start = System.nanoTime();
                dev.rafthttp.conformance.wire.FrameReader frames = new dev.rafthttp.conformance.wire.FrameReader(
                        body, kind, subject.ids().member(), subject.ids().other());
                while (frames.next().length > 0) {
                    if (System.nanoTime() - start > 2 * subject.limit(DEAD).toNanos()) {
                        throw new BrokenRuleException("other messages, and no link heartbeat");
                    }
                }
            } catch (SocketTimeoutException silence) {
                throw new BrokenRuleException("no byte within " + DEAD.toSeconds() + " s");
            }
        };
    }

    private static void replaced(Subject subject) throws IOException, BrokenRuleException {
        try (HttpConnection older = subject.connection();
                HttpConnection newer = subject.connection()) {
            older.send(subject.pullAsOther(StreamKind.MSGAPP));
            InputStream body = older.body(older.readHeaders());
            // The headers may arrive before the stream is attached, so wait for the first byte.
            body.read();
            newer.send(subject.pullAsOther(StreamKind.MSGAPP));
            Headers response = newer.readHeaders();
            if (response.status() != 200) {
                throw new BrokenRuleException("the second request got the response " + response.start());
            }
            older.within(subject.limit(AT_ONCE));
            expectEnd(body, subject.limit(DEAD));
        }
    }

    private static void expectEnd(InputStream body, Duration limit) throws IOException, BrokenRuleException {
        long start = System.nanoTime();
        try {
            // Skip link heartbeats that were already in flight.
            while (body.read() >= 0) {
                if (System.nanoTime() - start > limit.toNanos()) {
                    throw new BrokenRuleException("the first stream went on");
                }
            }
        } catch (EOFException | SocketException cut) {
            return;
        } catch (SocketTimeoutException goesOn) {
            throw new BrokenRuleException("the first stream stayed open for " + AT_ONCE.toSeconds() + " s");
        }
    }

    private static void replacedPush(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (Feed older = subject.feed(StreamKind.MESSAGE);
                Feed newer = subject.feed(StreamKind.MESSAGE)) {
            if (!older.endsWithin(subject.limit(AT_ONCE))) {
                throw new BrokenRuleException("the first stream stayed open for " + AT_ONCE.toSeconds() + " s");
            }
            Checks.expectNothingBefore(subject, newer, StreamKind.MESSAGE);
        }
    }

    private static void silent(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (Feed feed = subject.feed(StreamKind.MSGAPP)) {
            if (!feed.endsWithin(subject.limit(DEAD.plusSeconds(3)))) {
                throw new BrokenRuleException("it stayed open for 8 s");
            }
        }
    }

    private static void bytewise(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (Feed feed = subject.feed(StreamKind.MESSAGE)) {
            long mark = subject.nextMark();
            byte[] frame = Checks.marked(subject, StreamKind.MESSAGE, mark);
            for (int i = 0; i < frame.length; i++) {
                feed.write(Arrays.copyOfRange(frame, i, i + 1));
            }
            subject.takenBefore(mark, feed);
        }
    }
}
