package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.member.Taken;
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
    private static final long FAR = 1L << 63;
    private static final long LIMIT = 512L << 20;

    /** The log of a new three-member cluster contains three entries at term 1. */
    private static final long FIRST_INDEX = 3;

    private static final String LENGTHS =
            "Memory grows with the bytes that have arrived, never with a length or count.";
    private static final String CORRUPT =
            "Corrupt bytes end the stream. They never end the process, and nothing is guessed.";
    private static final String RULES =
            "A message of a wrong member or type is not given to Raft, and its stream goes on.";

    private MsgAppFrames() {}

    static List<Case> all() {
        return List.of(
                Case.of(
                        "msgapp.heartbeat",
                        Section.MSGAPP_FRAMES,
                        "A link heartbeat never reaches Raft.",
                        "a byte 0",
                        "Raft does not get it, and the stream goes on",
                        Checks.goesOn(MSGAPP, ignored -> new byte[] {0})),
                Case.of(
                        "msgapp.entries",
                        Section.MSGAPP_FRAMES,
                        "An AppEntries frame continues the term and index of the frame before.",
                        "a MsgApp with two entries, and an AppEntries frame with two more",
                        "Raft gets two messages, the second with the term and the index after the first",
                        MsgAppFrames::continued,
                        Need.MESSAGES),
                Case.of(
                        "msgapp.new-stream",
                        Section.MSGAPP_FRAMES,
                        "The state of a stream begins at term 0 and index 0.",
                        "an AppEntries frame as the first of a stream",
                        "Raft gets a MsgApp of term 0 and index 0",
                        MsgAppFrames::first,
                        Need.MESSAGES),
                Case.of(
                        "msgapp.large",
                        Section.LIMITS,
                        "A message may have 512 MiB.",
                        "a MsgApp with an entry of 4 MiB",
                        "Raft gets it",
                        Checks.delivers(
                                MSGAPP,
                                subject -> subject.app(subject.nextMark())
                                        .entry(RaftMessage.entryOf(1, 1, new byte[4 << 20])))),
                Case.of(
                        "msgapp.unknown-field",
                        Section.MESSAGES,
                        "Unknown fields are no error, and stay with their message.",
                        "a MsgApp with a field 100",
                        "Raft gets it",
                        Checks.delivers(
                                MSGAPP,
                                subject -> subject.app(subject.nextMark()).raw(RaftMessage.unknownField(7)))),
                Case.of(
                        "msgapp.gap",
                        Section.MESSAGES,
                        "The transport decides nothing about Raft.",
                        "a MsgApp whose entries have indexes 9 and 5, after an entry that the member has",
                        "Raft gets it, and the process lives",
                        Checks.delivers(MSGAPP, MsgAppFrames::unordered)),
                Case.of(
                        "msgapp.cut",
                        Section.LIMITS,
                        "A frame that is not complete is not delivered.",
                        "a MsgApp and an AppEntries frame, each cut at its interesting offsets, and the end of the"
                                + " stream",
                        "Raft gets nothing, and the next streams work",
                        MsgAppFrames::cut),
                Case.of(
                        "msgapp.unknown-frame",
                        Section.LIMITS,
                        CORRUPT,
                        "a frame of type 3",
                        "the stream is closed",
                        Checks.ends(MSGAPP, ignored -> Frames.join(new byte[] {3}, Frames.u64(0)))),
                Case.of(
                        "msgapp.corrupt",
                        Section.LIMITS,
                        CORRUPT,
                        "a MsgApp frame whose message is no protobuf",
                        "the stream is closed",
                        Checks.ends(MSGAPP, ignored -> Frames.msgApp(new byte[] {-1, -1, -1}))),
                Case.of(
                        "msgapp.corrupt-entry",
                        Section.LIMITS,
                        CORRUPT,
                        "an AppEntries frame whose entry is no protobuf",
                        "the stream is closed",
                        Checks.ends(MSGAPP, ignored -> Frames.appEntries(List.of(new byte[] {-1, -1, -1}), 0))),
                Case.of(
                        "msgapp.length",
                        Section.LIMITS,
                        LENGTHS,
                        "a MsgApp frame of 2^63 bytes",
                        "the stream is closed",
                        Checks.ends(MSGAPP, ignored -> Frames.join(new byte[] {2}, Frames.u64(FAR)))),
                Case.of(
                        "msgapp.length-limit",
                        Section.LIMITS,
                        LENGTHS,
                        "a MsgApp frame of 512 MiB and one byte",
                        "the stream is closed",
                        Checks.ends(MSGAPP, ignored -> Frames.join(new byte[] {2}, Frames.u64(LIMIT + 1)))),
                Case.of(
                        "msgapp.entry-length",
                        Section.LIMITS,
                        LENGTHS,
                        "an entry of 2^63 bytes",
                        "the stream is closed",
                        Checks.ends(MSGAPP, ignored -> Frames.join(Frames.appEntriesHeader(1), Frames.u64(FAR)))),
                Case.of(
                        "msgapp.count",
                        Section.LIMITS,
                        LENGTHS,
                        "an AppEntries frame of 2^60 entries",
                        "the stream is closed",
                        Checks.ends(MSGAPP, ignored -> Frames.appEntriesHeader(1L << 60))),
                Case.of(
                        "msgapp.count-negative",
                        Section.LIMITS,
                        LENGTHS,
                        "an AppEntries frame of 2^64 - 1 entries",
                        "the stream is closed",
                        Checks.ends(MSGAPP, ignored -> Frames.appEntriesHeader(-1))),
                Case.of(
                        "msgapp.empty-entries",
                        Section.LIMITS,
                        "What decoding may cost is limited.",
                        "an AppEntries frame of 4,000,000 empty entries",
                        "a message on the other stream arrives, whether this one is closed or not",
                        Costs.of(
                                MSGAPP,
                                ignored -> Frames.join(
                                        Frames.appEntriesHeader(4_000_000), new byte[Long.BYTES * 4_000_001]))),
                Case.of(
                        "msgapp.unknown-fields",
                        Section.LIMITS,
                        "What decoding may cost is limited.",
                        "a MsgApp of 8 MiB of unknown fields",
                        "a message on the other stream arrives, whether this one is closed or not",
                        Costs.of(
                                MSGAPP,
                                subject -> Frames.msgApp(subject.app(1)
                                        .raw(Costs.unknownFields(8 << 20))
                                        .bytes()))),
                Case.of(
                        "msgapp.other-type",
                        Section.MESSAGES,
                        RULES,
                        "a MsgHeartbeat on the msgapp stream",
                        "Raft does not get it, and the stream goes on",
                        Checks.goesOn(
                                MSGAPP,
                                subject -> Frames.msgApp(
                                        subject.heartbeat(subject.nextMark()).bytes()))),
                Case.of(
                        "msgapp.other-from",
                        Section.MESSAGES,
                        RULES,
                        "a MsgApp from another member than the stream's",
                        "Raft does not get it, and the stream goes on",
                        Checks.goesOn(
                                MSGAPP,
                                subject -> app(
                                        subject,
                                        subject.ids().other(),
                                        subject.ids().member())),
                        Need.MESSAGES),
                Case.of(
                        "msgapp.other-to",
                        Section.MESSAGES,
                        RULES,
                        "a MsgApp to another member",
                        "Raft does not get it, and the stream goes on",
                        Checks.goesOn(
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

    private static void continued(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        RaftMessage whole = expected(subject, 7, 10, 9).entry(entry(11)).entry(entry(12));
        RaftMessage rebuilt = expected(subject, 7, 12, 11).entry(entry(13)).entry(entry(14));
        try (Feed feed = subject.feed(MSGAPP)) {
            feed.write(Frames.msgApp(whole.bytes()));
            feed.write(Frames.appEntries(List.of(entry(13), entry(14)), 11));
            expectTaken(subject, whole);
            expectTaken(subject, rebuilt);
        }
    }

    private static void first(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (Feed feed = subject.feed(MSGAPP)) {
            feed.write(Frames.appEntries(List.of(entry(1)), 5));
            expectTaken(subject, expected(subject, 0, 0, 5).entry(entry(1)));
        }
    }

    static void expectTaken(Subject subject, RaftMessage message)
            throws IOException, BrokenRuleException, InterruptedException {
        String sent = Taken.message(message.bytes()).value();
        String taken = subject.nextTaken().value();
        if (!taken.equals(sent)) {
            throw new BrokenRuleException("expected " + sent + ", and Raft got " + taken);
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

    private static void cut(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        byte[] whole =
                Frames.msgApp(expected(subject, 7, 10, 9).entry(entry(11)).bytes());
        byte[] entries = Frames.appEntries(List.of(entry(1), entry(2)), 5);
        int entry = entry(1).length;
        // Truncate inside and after each field: type, length, count, entry and commit index.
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
