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
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

    private Streams() {}

    static List<Case> all() {
        String alive = "Link heartbeats keep an idle stream alive. A stream times out after 5 s of silence.";
        String newest = "A new stream replaces and closes an existing stream of the same kind.";
        return List.of(
                Case.of(
                        "stream.accepted",
                        Section.ETCD_DIALECT,
                        "Response headers are sent immediately and identify the server's cluster and version.",
                        "`GET /raft/stream/msgapp/{from}`",
                        "200 with `X-Server-Version` and `X-Etcd-Cluster-ID`",
                        Streams::accepted,
                        Precondition.ETCD),
                Case.of(
                        "stream.heartbeat-msgapp",
                        Section.TIMEOUTS,
                        alive,
                        "a request for the msgapp stream, then no further data",
                        "a link heartbeat (a zero byte) within 5 s",
                        heartbeat(StreamKind.MSGAPP),
                        Precondition.ETCD),
                Case.of(
                        "stream.heartbeat-message",
                        Section.TIMEOUTS,
                        alive,
                        "a request for the message stream, then no further data",
                        "a link heartbeat (a MsgHeartbeat with `from` and `to` set to 0) within 5 s",
                        heartbeat(StreamKind.MESSAGE),
                        Precondition.ETCD),
                Case.of(
                        "stream.replaced",
                        Section.STREAMS,
                        newest,
                        "two requests for the msgapp stream",
                        "the first stream is closed",
                        Streams::replaced,
                        Precondition.ETCD),
                Case.of(
                        "stream.replaced-push",
                        Section.STREAMS,
                        newest,
                        "two `POST /raft/stream/message` requests",
                        "the first stream is closed, and the second is usable",
                        Streams::replacedPush,
                        Precondition.PUSH),
                Case.of(
                        "stream.silent",
                        Section.TIMEOUTS,
                        alive,
                        "no data on an open stream",
                        "the stream is closed within 8 s",
                        Streams::silent),
                Case.of(
                        "stream.bytewise",
                        Section.LIMITS,
                        "TCP may split a stream at any byte.",
                        "a message on the message stream, one byte per chunk",
                        "the message is delivered",
                        Streams::bytewise));
    }

    private static void accepted(Subject subject) throws IOException, ProtocolViolationException {
        try (HttpConnection connection = subject.connection()) {
            connection.setReadTimeout(subject.limit(RESPONSE_TIMEOUT));
            connection.send(subject.pullAsOther(StreamKind.MSGAPP));
            Headers headers = connection.readHeaders();
            String cluster = Long.toHexString(subject.ids().cluster());
            if (headers.status() != 200
                    || headers.field("x-server-version").isEmpty()
                    || !headers.field("x-etcd-cluster-id").equals(cluster)) {
                throw new ProtocolViolationException(headers.toString());
            }
        }
    }

    private static Script heartbeat(StreamKind kind) {
        return subject -> {
            try (HttpConnection connection = subject.connection()) {
                connection.send(subject.pullAsOther(kind));
                Headers headers = connection.readHeaders();
                if (headers.status() != 200) {
                    throw new ProtocolViolationException(headers.start());
                }
                connection.setReadTimeout(subject.limit(SILENCE_TIMEOUT));
                InputStream body = connection.body(headers);
                // Other messages, such as vote requests, may precede the link heartbeat.
                long start = System.nanoTime();
                dev.rafthttp.conformance.wire.FrameReader frames = new dev.rafthttp.conformance.wire.FrameReader(
                        body, kind, subject.ids().member(), subject.ids().other());
                while (frames.next().length > 0) {
                    if (System.nanoTime() - start
                            > 2 * subject.limit(SILENCE_TIMEOUT).toNanos()) {
                        throw new ProtocolViolationException(
                                "timed out waiting for a link heartbeat; only other messages were received");
                    }
                }
            } catch (SocketTimeoutException e) {
                throw new ProtocolViolationException("no data received within " + SILENCE_TIMEOUT.toSeconds() + " s");
            }
        };
    }

    private static void replaced(Subject subject) throws IOException, ProtocolViolationException {
        try (HttpConnection older = subject.connection();
                HttpConnection newer = subject.connection()) {
            older.send(subject.pullAsOther(StreamKind.MSGAPP));
            InputStream body = older.body(older.readHeaders());
            // The headers may arrive before the stream is attached, so wait for the first byte.
            body.read();
            newer.send(subject.pullAsOther(StreamKind.MSGAPP));
            Headers response = newer.readHeaders();
            if (response.status() != 200) {
                throw new ProtocolViolationException("second stream request failed: " + response.start());
            }
            older.setReadTimeout(subject.limit(RESPONSE_TIMEOUT));
            expectClosed(body, subject.limit(SILENCE_TIMEOUT));
        }
    }

    private static void expectClosed(InputStream body, Duration limit) throws IOException, ProtocolViolationException {
        long start = System.nanoTime();
        try {
            // Skip link heartbeats that were already in flight.
            while (body.read() >= 0) {
                if (System.nanoTime() - start > limit.toNanos()) {
                    throw new ProtocolViolationException("replaced stream is still sending data");
                }
            }
        } catch (EOFException | SocketException expected) {
            return;
        } catch (SocketTimeoutException e) {
            throw new ProtocolViolationException(
                    "replaced stream was not closed within " + RESPONSE_TIMEOUT.toSeconds() + " s");
        }
    }

    private static void replacedPush(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        try (Feed older = subject.feed(StreamKind.MESSAGE);
                Feed newer = subject.feed(StreamKind.MESSAGE)) {
            if (!older.endsWithin(subject.limit(RESPONSE_TIMEOUT))) {
                throw new ProtocolViolationException(
                        "replaced stream was not closed within " + RESPONSE_TIMEOUT.toSeconds() + " s");
            }
            Checks.expectNothingBefore(subject, newer, StreamKind.MESSAGE);
        }
    }

    private static void silent(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (Feed feed = subject.feed(StreamKind.MSGAPP)) {
            if (!feed.endsWithin(subject.limit(SILENCE_TIMEOUT.plusSeconds(3)))) {
                throw new ProtocolViolationException("stream was not closed after 8 s without data");
            }
        }
    }

    private static void bytewise(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (Feed feed = subject.feed(StreamKind.MESSAGE)) {
            long mark = subject.nextMark();
            byte[] frame = Checks.marked(subject, StreamKind.MESSAGE, mark);
            for (int i = 0; i < frame.length; i++) {
                feed.write(Arrays.copyOfRange(frame, i, i + 1));
            }
            subject.awaitDelivery(mark, feed);
        }
    }
}
