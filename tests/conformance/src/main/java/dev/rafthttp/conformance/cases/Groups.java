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
                        "`groups` is picked only together with `full-acks`.",
                        "a stream that offers only `groups`",
                        "no extension in the response",
                        Groups::alone,
                        Need.PUSH),
                Case.of(
                        "group.repeat",
                        Section.NEGOTIATION,
                        "Raft gets each repeated heartbeat, and it is acknowledged.",
                        "a heartbeat to keep in each of two groups, and a repeat of both",
                        "Raft gets four, and they are acknowledged",
                        Groups::repeated,
                        Need.PUSH),
                Case.of(
                        "group.append",
                        Section.NEGOTIATION,
                        "Each slot has a state of msgappv2 of its own.",
                        "a whole MsgApp in each of two groups, then a compact one in the first",
                        "Raft gets it with the first one's replicas and term",
                        Groups::appended,
                        Need.PUSH),
                ends("unbound", "a message in a slot that is not bound", "1100"),
                ends("gap", "a bind of slot 1 before slot 0", "100107"),
                ends("zero", "a bind to group 0", "100000"),
                ends("nothing-kept", "a repeat of a slot that has kept nothing", "100007130100"),
                ends("long-run", "a repeat of more slots than are bound", "1000071302"));
    }

    private static byte[] hex(String bytes) {
        return HexFormat.of().parseHex(bytes);
    }

    private static Case ends(String id, String sent, String bytes) {
        return Case.of(
                "group." + id,
                Section.NEGOTIATION,
                "A frame of groups that breaks a rule ends its stream.",
                sent,
                "the stream is closed",
                subject -> {
                    try (PushedFeed feed = Extensions.open(subject, MESSAGE, TOKENS)) {
                        Checks.expectEnd(subject, feed, hex(bytes));
                    }
                    Checks.expectNewStream(subject, MESSAGE);
                },
                Need.PUSH);
    }

    private static void alone(Subject subject) throws IOException, BrokenRuleException {
        try (PushedFeed feed = subject.pushedFeed(MESSAGE, subject.push(MESSAGE).with(Request.EXTENSIONS, "groups"))) {
            Extensions.expectInUse(feed.response(), Set.of());
        }
    }

    private static void repeated(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (PushedFeed feed = Extensions.open(subject, MESSAGE, TOKENS)) {
            byte[] heartbeat =
                    RaftMessage.of(MessageType.MsgHeartbeat, FROM, TO).term(1).bytes();
            byte[] frame = Frames.message(heartbeat);
            feed.write(Frames.join(hex("1000071200"), frame, hex("1001081201"), frame, hex("13020102")));
            expectAcknowledged(subject, feed, 4);
            for (int i = 0; i < 4; i++) {
                Checks.expectOnly(heartbeat, List.of(subject.nextTaken()));
            }
        }
    }

    private static void appended(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (PushedFeed feed = Extensions.open(subject, StreamKind.MSGAPP, TOKENS)) {
            byte[] entry = RaftMessage.entryOf(3, 11, new byte[] {1});
            for (byte[] frames : List.of(
                    Frames.join(hex("1000071100"), Frames.msgApp(app(FROM, 3).bytes())),
                    Frames.join(hex("1001081101"), Frames.msgApp(app(TO + 1, 5).bytes())))) {
                feed.write(frames);
                subject.nextTaken();
            }
            feed.write(Frames.join(hex("1100"), Frames.appEntries(List.of(entry), 10)));
            Checks.expectOnly(app(FROM, 3).entry(entry).commit(10).bytes(), List.of(subject.nextTaken()));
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
            throws IOException, BrokenRuleException {
        Duration limit = subject.limit(Acknowledgements.DEAD);
        long end = System.nanoTime() + 2 * limit.toNanos();
        ByteBuffer ack;
        do {
            ack = feed.acknowledgement(28, limit);
        } while (ack.getLong(0) < delivered && ack.getInt(24) == 0 && System.nanoTime() < end);
        if (ack.getLong(0) != delivered || ack.getInt(24) != 0) {
            throw new BrokenRuleException(
                    "an acknowledgement of " + ack.getLong(0) + " messages that lists " + ack.getInt(24) + " groups");
        }
    }
}
