package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.PushedFeed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/** Test cases for the {@code groups} extension. */
final class Groups {
    private static final Set<String> TOKENS = Set.of("full-acks", "groups");
    private static final StreamKind MESSAGE = StreamKind.MESSAGE;

    /** Replica IDs, chosen to differ from all member IDs. */
    private static final long FROM = 101;

    private static final long TO = 102;

    private Groups() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "group.needs-full-acks",
                        Section.NEGOTIATION,
                        "The `groups` extension requires the `full-acks` extension.",
                        "a stream that offers only the `groups` extension",
                        "no extensions in the response",
                        Groups::alone,
                        Precondition.PUSH),
                Case.of(
                        "group.repeat",
                        Section.NEGOTIATION,
                        "Each repeated heartbeat is delivered and acknowledged.",
                        "a KEEP frame with a heartbeat for each of two groups, then a REPEAT frame for both groups",
                        "four heartbeats are delivered and acknowledged",
                        Groups::repeated,
                        Precondition.PUSH),
                Case.of(
                        "group.append",
                        Section.NEGOTIATION,
                        "Each group slot has its own msgappv2 codec state.",
                        "a full MsgApp in each of two groups, then an AppEntries frame in the first group",
                        "the last message is delivered with the first group's replica IDs and term",
                        Groups::appended,
                        Precondition.PUSH),
                closesStream("unbound", "a message in an unbound slot", "1100"),
                closesStream("gap", "a BIND frame for slot 1 while slot 0 is unbound", "100107"),
                closesStream("zero", "a BIND frame for group 0", "100000"),
                closesStream("empty-slot", "a REPEAT frame for a slot without a cached heartbeat", "100007130100"),
                closesStream("long-run", "a REPEAT frame for more slots than are bound", "1000071302"));
    }

    private static byte[] hex(String bytes) {
        return HexFormat.of().parseHex(bytes);
    }

    private static Case closesStream(String id, String sent, String bytes) {
        return Case.of(
                "group." + id,
                Section.NEGOTIATION,
                "An invalid group frame closes the stream.",
                sent,
                "the stream is closed",
                subject -> {
                    try (PushedFeed feed = Extensions.open(subject, MESSAGE, TOKENS)) {
                        Checks.expectClosed(subject, feed, hex(bytes));
                    }
                    Checks.expectNewStream(subject, MESSAGE);
                },
                Precondition.PUSH);
    }

    private static void alone(Subject subject) throws IOException, ProtocolViolationException {
        try (PushedFeed feed = subject.pushedFeed(MESSAGE, subject.push(MESSAGE).with(Request.EXTENSIONS, "groups"))) {
            Extensions.expectInUse(feed.response(), Set.of());
        }
    }

    private static void repeated(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (PushedFeed feed = Extensions.open(subject, MESSAGE, TOKENS)) {
            byte[] heartbeat =
                    RaftMessage.of(MessageType.MsgHeartbeat, FROM, TO).term(1).bytes();
            byte[] frame = Frames.message(heartbeat);
            feed.write(Frames.join(hex("1000071200"), frame, hex("1001081201"), frame, hex("13020102")));
            expectAcknowledged(subject, feed, 4);
            for (int i = 0; i < 4; i++) {
                Checks.expectOnly(heartbeat, List.of(subject.nextDelivery()));
            }
        }
    }

    private static void appended(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (PushedFeed feed = Extensions.open(subject, StreamKind.MSGAPP, TOKENS)) {
            byte[] entry = RaftMessage.entryOf(3, 11, new byte[] {1});
            for (byte[] frames : List.of(
                    Frames.join(hex("1000071100"), Frames.msgApp(app(FROM, 3).bytes())),
                    Frames.join(hex("1001081101"), Frames.msgApp(app(TO + 1, 5).bytes())))) {
                feed.write(frames);
                subject.nextDelivery();
            }
            feed.write(Frames.join(hex("1100"), Frames.appEntries(List.of(entry), 10)));
            Checks.expectOnly(app(FROM, 3).entry(entry).commit(10).bytes(), List.of(subject.nextDelivery()));
        }
    }

    private static RaftMessage app(long from, long term) {
        return RaftMessage.of(MessageType.MsgApp, from, TO)
                .term(term)
                .logTerm(term)
                .index(10);
    }

    /** Reads until the given number of messages is acknowledged. Fails if a group is reported as dropped. */
    private static void expectAcknowledged(Subject subject, PushedFeed feed, long delivered)
            throws IOException, ProtocolViolationException {
        Duration limit = subject.limit(Acknowledgements.SILENCE_TIMEOUT);
        long end = System.nanoTime() + 2 * limit.toNanos();
        ByteBuffer ack;
        do {
            ack = feed.acknowledgement(28, limit);
        } while (ack.getLong(0) < delivered && ack.getInt(24) == 0 && System.nanoTime() < end);
        if (ack.getLong(0) != delivered || ack.getInt(24) != 0) {
            throw new ProtocolViolationException("unexpected counts in acknowledgement: " + ack.getLong(0)
                    + " delivered messages, " + ack.getInt(24) + " dropped groups");
        }
    }
}
