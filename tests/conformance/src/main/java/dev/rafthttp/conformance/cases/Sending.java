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
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Pattern VERSION = Pattern.compile("[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?");

    private Sending() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "send.headers",
                        Section.HEADERS,
                        "Each request says who sends it to whom. A malformed version ends the etcd that reads it.",
                        "nothing: the suite waits for the implementation to ask for a stream",
                        "`X-Server-From`, `X-Raft-To`, `X-Etcd-Cluster-ID`, `X-PeerURLs` and well-formed versions",
                        Sending::headers,
                        Need.ETCD,
                        Need.MEMBER),
                Case.of(
                        "send.malformed-response",
                        Section.ETCD_DIALECT,
                        "A malformed version in a response is an error of that stream alone.",
                        "a response with `X-Server-Version: x` to the implementation's request for a stream",
                        "the process lives, and asks again",
                        Sending::malformedResponse,
                        Need.ETCD),
                Case.of(
                        "send.msgapp",
                        Section.MSGAPP_FRAMES,
                        "What is read is exactly what was sent, also where an AppEntries frame cannot carry it.",
                        "three MsgApps from the node: one that follows, one with a context, one of another term",
                        "the peer reads exactly these",
                        Sending::exact,
                        Need.NODE),
                Case.of(
                        "send.blocks",
                        Section.NEGOTIATION,
                        "A writer uses the extensions that the reader has picked.",
                        "the same MsgApps, after the peer has picked the checksums and the `zstd` that are offered",
                        "the peer reads exactly these, from blocks",
                        Sending::inBlocks,
                        Need.PUSH,
                        Need.NODE));
    }

    private static void headers(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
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
            throw new BrokenRuleException(headers.toString());
        }
    }

    private static void malformedResponse(Subject subject)
            throws IOException, BrokenRuleException, InterruptedException {
        subject.peer().announceNext("x");
        try (Feed current = subject.feed(StreamKind.MESSAGE)) {
            // Closing this stream makes the implementation dial a new one.
            current.write(StreamKind.MESSAGE.linkHeartbeat());
        }
        long end = System.nanoTime() + subject.limit(PATIENCE).toNanos();
        while (!subject.peer().hasAnnounced()) {
            if (System.nanoTime() > end) {
                throw new BrokenRuleException("it did not ask again");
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

    private static void exact(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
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
                send(subject, messages);
                for (byte[] message : messages) {
                    expectEqual(message, nextMessage(frames));
                }
            }
        }
    }

    private static void inBlocks(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        if (!subject.peer().switchToBlocks(subject.limit(PATIENCE))) {
            throw new NotOfferedException("blocks");
        }
        exact(subject);
    }

    private static void send(Subject subject, List<byte[]> messages) throws IOException {
        for (byte[] message : messages) {
            ((NodeRaft) subject.raft()).send(message);
        }
    }

    private static byte[] nextMessage(FrameReader frames) throws IOException {
        byte[] message = frames.next();
        return message.length == 0 ? nextMessage(frames) : message;
    }

    private static byte[] nextArrival(Subject subject) throws IOException, InterruptedException {
        while (true) {
            byte[] arrival = subject.arrivals().poll(subject.limit(PATIENCE).toMillis(), TimeUnit.MILLISECONDS);
            if (arrival == null) {
                throw new IOException("nothing came within " + PATIENCE.toSeconds() + " s");
            }
            if (arrival.length > 0) {
                return arrival;
            }
        }
    }

    private static void expectEqual(byte[] sent, byte[] read) throws BrokenRuleException {
        if (!RaftMessage.describe(sent).equals(RaftMessage.describe(read))) {
            throw new BrokenRuleException(
                    "sent " + RaftMessage.describe(sent) + ", and the peer read " + RaftMessage.describe(read));
        }
    }
}
