package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Delivery;
import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/** Test cases for framing and message validation on the msgapp stream. */
final class MsgAppFrames {
    private static final StreamKind MSGAPP = StreamKind.MSGAPP;
    private static final byte[] DATA = {1, 2, 3};
    private static final long HUGE_LENGTH = 1L << 63;
    private static final long LIMIT = 512L << 20;

    /** The log of a new three-member cluster contains three entries at term 1. */
    private static final long FIRST_INDEX = 3;

    private static final String LENGTHS =
            "Memory use depends on the bytes received, not on a declared length or count.";
    private static final String CORRUPT =
            "Corrupt input closes the stream without crashing the process or delivering a message.";
    private static final String RULES =
            "A message with an invalid sender, recipient or type is discarded without closing the stream.";

    private MsgAppFrames() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "msgapp.heartbeat",
                        Section.MSGAPP_FRAMES,
                        "A link heartbeat never reaches Raft.",
                        "a link heartbeat (a single zero byte)",
                        "the message is discarded and the stream remains usable",
                        Checks.ignores(MSGAPP, ignored -> new byte[] {0})),
                Case.of(
                        "msgapp.entries",
                        Section.MSGAPP_FRAMES,
                        "An AppEntries frame continues from the term and index of the previous frame.",
                        "a MsgApp with two entries, then an AppEntries frame with two more entries",
                        "both messages are delivered; the second is decoded using the term and index of the first",
                        MsgAppFrames::continued,
                        Precondition.MESSAGES),
                Case.of(
                        "msgapp.new-stream",
                        Section.MSGAPP_FRAMES,
                        "A new stream starts at term 0 and index 0.",
                        "an AppEntries frame at the start of a stream",
                        "a MsgApp with term 0 and index 0 is delivered",
                        MsgAppFrames::first,
                        Precondition.MESSAGES),
                Case.of(
                        "msgapp.large",
                        Section.LIMITS,
                        "The maximum message size is 512 MiB.",
                        "a MsgApp with a 4 MiB entry",
                        "the message is delivered",
                        Checks.delivers(
                                MSGAPP,
                                subject -> subject.app(subject.nextMark())
                                        .entry(RaftMessage.entryOf(1, 1, new byte[4 << 20])))),
                Case.of(
                        "msgapp.unknown-field",
                        Section.MESSAGES,
                        "Unknown fields are accepted and preserved.",
                        "a MsgApp with unknown field 100",
                        "the message is delivered",
                        Checks.delivers(
                                MSGAPP,
                                subject -> subject.app(subject.nextMark()).raw(RaftMessage.unknownField(7)))),
                Case.of(
                        "msgapp.gap",
                        Section.MESSAGES,
                        "The transport does not validate Raft semantics.",
                        "a MsgApp with out-of-order entries (index 9, then index 5)",
                        "the message is delivered and the process does not crash",
                        Checks.delivers(MSGAPP, MsgAppFrames::unordered)),
                Case.of(
                        "msgapp.cut",
                        Section.LIMITS,
                        "A truncated frame is not delivered.",
                        "MsgApp and AppEntries frames truncated at various offsets, with a disconnect after each frame",
                        "nothing is delivered and a new stream is usable",
                        MsgAppFrames::cut),
                Case.of(
                        "msgapp.unknown-frame",
                        Section.LIMITS,
                        CORRUPT,
                        "a frame with an unknown type (3)",
                        "the stream is closed",
                        Checks.closesStream(MSGAPP, ignored -> Frames.join(new byte[] {3}, Frames.u64(0)))),
                Case.of(
                        "msgapp.corrupt",
                        Section.LIMITS,
                        CORRUPT,
                        "a MsgApp frame with invalid protobuf",
                        "the stream is closed",
                        Checks.closesStream(MSGAPP, ignored -> Frames.msgApp(new byte[] {-1, -1, -1}))),
                Case.of(
                        "msgapp.corrupt-entry",
                        Section.LIMITS,
                        CORRUPT,
                        "an AppEntries frame with an invalid protobuf entry",
                        "the stream is closed",
                        Checks.closesStream(MSGAPP, ignored -> Frames.appEntries(List.of(new byte[] {-1, -1, -1}), 0))),
                Case.of(
                        "msgapp.length",
                        Section.LIMITS,
                        LENGTHS,
                        "a MsgApp frame that declares a length of 2^63 bytes",
                        "the stream is closed",
                        Checks.closesStream(MSGAPP, ignored -> Frames.join(new byte[] {2}, Frames.u64(HUGE_LENGTH)))),
                Case.of(
                        "msgapp.length-limit",
                        Section.LIMITS,
                        LENGTHS,
                        "a MsgApp frame that declares a length of 512 MiB + 1 byte",
                        "the stream is closed",
                        Checks.closesStream(MSGAPP, ignored -> Frames.join(new byte[] {2}, Frames.u64(LIMIT + 1)))),
                Case.of(
                        "msgapp.entry-length",
                        Section.LIMITS,
                        LENGTHS,
                        "an entry that declares a length of 2^63 bytes",
                        "the stream is closed",
                        Checks.closesStream(
                                MSGAPP, ignored -> Frames.join(Frames.appEntriesHeader(1), Frames.u64(HUGE_LENGTH)))),
                Case.of(
                        "msgapp.count",
                        Section.LIMITS,
                        LENGTHS,
                        "an AppEntries frame that declares 2^60 entries",
                        "the stream is closed",
                        Checks.closesStream(MSGAPP, ignored -> Frames.appEntriesHeader(1L << 60))),
                Case.of(
                        "msgapp.count-negative",
                        Section.LIMITS,
                        LENGTHS,
                        "an AppEntries frame that declares 2^64 - 1 entries",
                        "the stream is closed",
                        Checks.closesStream(MSGAPP, ignored -> Frames.appEntriesHeader(-1))),
                Case.of(
                        "msgapp.empty-entries",
                        Section.LIMITS,
                        "Decoding cost is bounded.",
                        "an AppEntries frame with 4,000,000 empty entries",
                        "the other stream still delivers messages; this stream may be closed",
                        CostlyFrames.of(
                                MSGAPP,
                                ignored -> Frames.join(
                                        Frames.appEntriesHeader(4_000_000), new byte[Long.BYTES * 4_000_001]))),
                Case.of(
                        "msgapp.unknown-fields",
                        Section.LIMITS,
                        "Decoding cost is bounded.",
                        "a MsgApp with 8 MiB of unknown fields",
                        "the other stream still delivers messages; this stream may be closed",
                        CostlyFrames.of(
                                MSGAPP,
                                subject -> Frames.msgApp(subject.app(1)
                                        .raw(CostlyFrames.unknownFields(8 << 20))
                                        .bytes()))),
                Case.of(
                        "msgapp.other-type",
                        Section.MESSAGES,
                        RULES,
                        "a MsgHeartbeat on the msgapp stream",
                        "the message is discarded and the stream remains usable",
                        Checks.ignores(
                                MSGAPP,
                                subject -> Frames.msgApp(
                                        subject.heartbeat(subject.nextMark()).bytes()))),
                Case.of(
                        "msgapp.other-from",
                        Section.MESSAGES,
                        RULES,
                        "a MsgApp from a member other than the stream's sender",
                        "the message is discarded and the stream remains usable",
                        Checks.ignores(
                                MSGAPP,
                                subject -> app(
                                        subject,
                                        subject.ids().other(),
                                        subject.ids().member())),
                        Precondition.MESSAGES),
                Case.of(
                        "msgapp.other-to",
                        Section.MESSAGES,
                        RULES,
                        "a MsgApp addressed to another member",
                        "the message is discarded and the stream remains usable",
                        Checks.ignores(
                                MSGAPP,
                                subject -> app(
                                        subject,
                                        subject.ids().peer(),
                                        subject.ids().other()))));
    }

    private static byte[] app(Subject subject, long from, long to) {
        long term = subject.nextTerm();
        return Frames.msgApp(RaftMessage.of(MessageType.MsgApp, from, to)
                .term(term)
                .logTerm(term)
                .index(subject.nextMark())
                .bytes());
    }

    static byte[] entry(long index) {
        return RaftMessage.entryOf(7, index, DATA);
    }

    static RaftMessage expected(Subject subject, long term, long index, long commit) {
        return RaftMessage.of(
                        MessageType.MsgApp, subject.ids().peer(), subject.ids().member())
                .term(term)
                .logTerm(term)
                .index(index)
                .commit(commit);
    }

    private static void continued(Subject subject)
            throws IOException, ProtocolViolationException, InterruptedException {
        RaftMessage whole = expected(subject, 7, 10, 9).entry(entry(11)).entry(entry(12));
        RaftMessage rebuilt = expected(subject, 7, 12, 11).entry(entry(13)).entry(entry(14));
        try (Feed feed = subject.feed(MSGAPP)) {
            feed.write(Frames.msgApp(whole.bytes()));
            feed.write(Frames.appEntries(List.of(entry(13), entry(14)), 11));
            expectDelivered(subject, whole);
            expectDelivered(subject, rebuilt);
        }
    }

    private static void first(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (Feed feed = subject.feed(MSGAPP)) {
            feed.write(Frames.appEntries(List.of(entry(1)), 5));
            expectDelivered(subject, expected(subject, 0, 0, 5).entry(entry(1)));
        }
    }

    static void expectDelivered(Subject subject, RaftMessage message)
            throws IOException, ProtocolViolationException, InterruptedException {
        String sent = Delivery.message(message.bytes()).value();
        String delivered = subject.nextDelivery().value();
        if (!delivered.equals(sent)) {
            throw new ProtocolViolationException("expected " + sent + ", but Raft received " + delivered);
        }
    }

    private static RaftMessage unordered(Subject subject) {
        return RaftMessage.of(
                        MessageType.MsgApp, subject.ids().peer(), subject.ids().member())
                .term(subject.nextTerm())
                .logTerm(1)
                .index(FIRST_INDEX)
                .entry(RaftMessage.entryOf(2, 9, DATA))
                .entry(RaftMessage.entryOf(2, 5, DATA));
    }

    private static void cut(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        byte[] whole =
                Frames.msgApp(expected(subject, 7, 10, 9).entry(entry(11)).bytes());
        byte[] entries = Frames.appEntries(List.of(entry(1), entry(2)), 5);
        int entry = entry(1).length;
        // Choose offsets in the middle and at the end of the frame fields (type, length, count, entry and commit).
        int[] ofWhole = {1, 5, 9, whole.length - 1};
        int[] ofEntries = {5, 9, 13, 17, 17 + entry, entries.length - 8, entries.length - 1};
        for (int length : ofWhole) {
            cut(subject, whole, length);
        }
        for (int length : ofEntries) {
            cut(subject, entries, length);
        }
        Checks.expectNewStream(subject, MSGAPP);
    }

    private static void cut(Subject subject, byte[] frame, int length) throws IOException, InterruptedException {
        try (Feed feed = subject.feed(MSGAPP)) {
            feed.write(Arrays.copyOf(frame, length));
        }
    }
}
