package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.NodeRaft;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.FrameReader;
import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Test cases for the implementation's outbound requests and messages. */
final class Sending {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Pattern VERSION = Pattern.compile("[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?");

    private Sending() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "send.headers",
                        Section.HEADERS,
                        "Each request must identify its sender and recipient and include valid version headers,"
                                + " because etcd crashes on a malformed version.",
                        "nothing; the suite waits for the implementation to dial a stream",
                        "`X-Server-From`, `X-Raft-To`, `X-Etcd-Cluster-ID`, `X-PeerURLs` and well-formed versions",
                        Sending::headers,
                        Precondition.ETCD,
                        Precondition.MEMBER),
                Case.of(
                        "send.malformed-response",
                        Section.ETCD_DIALECT,
                        "A malformed version in a response affects only that stream.",
                        "a response with `X-Server-Version: x` to the implementation's stream request",
                        "the implementation redials without crashing",
                        Sending::malformedResponse,
                        Precondition.ETCD),
                Case.of(
                        "send.msgapp",
                        Section.MSGAPP_FRAMES,
                        "Messages arrive unchanged, even if an AppEntries frame cannot represent them.",
                        "four MsgApps: two with consecutive entries, one with a context, and one with a new term",
                        "the peer receives the messages unchanged",
                        Sending::exact,
                        Precondition.NODE),
                Case.of(
                        "send.blocks",
                        Section.NEGOTIATION,
                        "A writer uses the extensions that the reader selected.",
                        "four MsgApps on a stream with checksums and compression enabled",
                        "the peer receives the messages unchanged, in blocks",
                        Sending::inBlocks,
                        Precondition.PUSH,
                        Precondition.NODE));
    }

    private static void headers(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        Headers headers = subject.requestForStream(StreamKind.MESSAGE);
        boolean isComplete = headers.field("x-server-from")
                        .equals(Long.toHexString(subject.ids().member()))
                && headers.field("x-raft-to")
                        .equals(Long.toHexString(subject.ids().peer()))
                && headers.field("x-etcd-cluster-id")
                        .equals(Long.toHexString(subject.ids().cluster()))
                && !headers.field("x-peerurls").isEmpty()
                && VERSION.matcher(headers.field("x-server-version")).matches()
                && VERSION.matcher(headers.field("x-min-cluster-version")).matches();
        if (!isComplete) {
            throw new ProtocolViolationException(headers.toString());
        }
    }

    private static void malformedResponse(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        subject.peer().overrideNextVersion("x");
        try (Feed current = subject.feed(StreamKind.MESSAGE)) {
            // The stream is closed at the end of this block, which makes the implementation dial a new one.
            current.write(StreamKind.MESSAGE.linkHeartbeat());
        }
        long end = System.nanoTime() + subject.limit(TIMEOUT).toNanos();
        while (!subject.peer().isOverrideSent()) {
            if (System.nanoTime() > end) {
                throw new ProtocolViolationException("stream was not redialed after a malformed response");
            }
            Thread.onSpinWait();
        }
        Checks.expectNewStream(subject, StreamKind.MESSAGE);
    }

    private static RaftMessage app(Subject subject, long term, long index) {
        return RaftMessage.of(
                        MessageType.MsgApp,
                        subject.ids().member(),
                        subject.ids().peer())
                .term(term)
                .logTerm(term)
                .index(index)
                .commit(3);
    }

    private static void exact(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        byte[] data = {1, 2, 3};
        List<byte[]> messages = List.of(
                app(subject, 7, 10).entry(RaftMessage.entryOf(7, 11, data)).bytes(),
                app(subject, 7, 11).entry(RaftMessage.entryOf(7, 12, data)).bytes(),
                app(subject, 7, 12).context(data).bytes(),
                app(subject, 8, 12).bytes());
        if (subject.dialect() == Dialect.PUSH) {
            send(subject, messages);
            for (byte[] message : messages) {
                expectEqual(message, nextArrival(subject));
            }
        } else {
            try (HttpConnection connection = subject.connection()) {
                connection.send(subject.pull(StreamKind.MSGAPP));
                FrameReader frames = new FrameReader(
                        connection.body(connection.readHeaders()),
                        StreamKind.MSGAPP,
                        subject.ids().member(),
                        subject.ids().peer());
                // Wait for a link heartbeat, because the headers can arrive before the previous stream is replaced.
                frames.next();
                send(subject, messages);
                for (byte[] message : messages) {
                    expectEqual(message, nextMessage(subject, frames));
                }
            }
        }
    }

    private static void inBlocks(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        if (!subject.peer().switchToBlocks(subject.limit(TIMEOUT))) {
            throw new UnsupportedFeatureException("stream checksums or compression");
        }
        exact(subject);
    }

    private static void send(Subject subject, List<byte[]> messages) throws IOException {
        for (byte[] message : messages) {
            ((NodeRaft) subject.raft()).send(message);
        }
    }

    private static byte[] nextMessage(Subject subject, FrameReader frames) throws IOException {
        long start = System.nanoTime();
        while (System.nanoTime() - start < subject.limit(TIMEOUT).toNanos()) {
            byte[] message = frames.next();
            if (message.length > 0) {
                return message;
            }
        }
        throw new IOException(
                "peer received no message within " + subject.limit(TIMEOUT).toSeconds() + " s");
    }

    private static byte[] nextArrival(Subject subject) throws IOException, InterruptedException {
        while (true) {
            byte[] arrival = subject.arrivals().poll(subject.limit(TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
            if (arrival == null) {
                throw new IOException("peer received no message within " + TIMEOUT.toSeconds() + " s");
            }
            if (arrival.length > 0) {
                return arrival;
            }
        }
    }

    private static void expectEqual(byte[] sent, byte[] read) throws ProtocolViolationException {
        if (!RaftMessage.describe(sent).equals(RaftMessage.describe(read))) {
            throw new ProtocolViolationException(
                    "sent " + RaftMessage.describe(sent) + ", but the peer received " + RaftMessage.describe(read));
        }
    }
}
