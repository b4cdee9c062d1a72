package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Feed;
import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Test cases for framing and message validation on the message stream. */
final class MessageFrames {
    private static final StreamKind MESSAGE = StreamKind.MESSAGE;
    private static final String STAYS = "Raft does not get it, and the stream goes on";
    private static final String CORRUPT =
            "Corrupt bytes end the stream. They never end the process, and nothing is guessed.";
    private static final String LENGTHS = "Memory grows with the bytes that have arrived, never with a length.";
    private static final String RULES =
            "A message of a wrong member or type is not given to Raft, and its stream goes on.";

    private MessageFrames() {}

    static List<Case> all() {
        List<Case> all = new ArrayList<>(List.of(
                Case.of(
                        "message.heartbeat",
                        Section.MESSAGE_FRAMES,
                        "A MsgHeartbeat from 0 to 0 is a link heartbeat, which never reaches Raft.",
                        "a link heartbeat",
                        STAYS,
                        Checks.goesOn(MESSAGE, ignored -> MESSAGE.linkHeartbeat())),
                Case.of(
                        "message.empty",
                        Section.MESSAGES,
                        "A message of zero bytes is no message.",
                        "a frame of length 0",
                        STAYS,
                        Checks.goesOn(MESSAGE, ignored -> Frames.u64(0))),
                Case.of(
                        "message.cut",
                        Section.LIMITS,
                        "A frame that is not complete is not delivered.",
                        "a message, cut at its interesting offsets, and the end of the stream",
                        "Raft gets nothing, and the next streams work",
                        MessageFrames::cut),
                Case.of(
                        "message.corrupt",
                        Section.LIMITS,
                        CORRUPT,
                        "a frame that is no protobuf",
                        "the stream is closed",
                        Checks.ends(MESSAGE, ignored -> Frames.message(new byte[] {-1, -1, -1}))),
                Case.of(
                        "message.length",
                        Section.LIMITS,
                        LENGTHS,
                        "a frame of 2^63 bytes",
                        "the stream is closed",
                        Checks.ends(MESSAGE, ignored -> Frames.u64(1L << 63))),
                Case.of(
                        "message.length-limit",
                        Section.LIMITS,
                        LENGTHS,
                        "a frame of 512 MiB and one byte",
                        "the stream is closed",
                        Checks.ends(MESSAGE, ignored -> Frames.u64((512L << 20) + 1))),
                Case.of(
                        "message.unknown-fields",
                        Section.LIMITS,
                        "What decoding may cost is limited.",
                        "a MsgHeartbeat of 8 MiB of unknown fields",
                        "a message on the other stream arrives, whether this one is closed or not",
                        Costs.of(
                                MESSAGE,
                                subject -> Frames.message(subject.heartbeat(1)
                                        .raw(Costs.unknownFields(8 << 20))
                                        .bytes()))),
                Case.of(
                        "message.other-from",
                        Section.MESSAGES,
                        RULES,
                        "a MsgHeartbeat from another member than the stream's",
                        STAYS,
                        Checks.goesOn(
                                MESSAGE,
                                subject -> heartbeat(
                                        subject,
                                        subject.ids().other(),
                                        subject.ids().member())),
                        Need.MESSAGES),
                Case.of(
                        "message.other-to",
                        Section.MESSAGES,
                        RULES,
                        "a MsgHeartbeat to another member",
                        STAYS,
                        Checks.goesOn(
                                MESSAGE,
                                subject -> heartbeat(
                                        subject,
                                        subject.ids().peer(),
                                        subject.ids().other()))),
                Case.of(
                        "message.forwarded",
                        Section.MESSAGES,
                        "Raft forwards some messages without changing their `from`.",
                        "a MsgReadIndex from a third member",
                        "Raft gets it",
                        Checks.delivers(
                                MESSAGE,
                                subject -> RaftMessage.of(
                                                MessageType.MsgReadIndex,
                                                subject.ids().other(),
                                                subject.ids().member())
                                        .entry(RaftMessage.entryOf(0, 0, new byte[8])))),
                Case.of(
                        "message.short-context",
                        Section.MESSAGES,
                        "Contexts are opaque.",
                        "a MsgHeartbeatResp with a context of one byte",
                        "Raft gets it, and the process lives",
                        Checks.delivers(
                                MESSAGE,
                                subject -> RaftMessage.of(
                                                MessageType.MsgHeartbeatResp,
                                                subject.ids().peer(),
                                                subject.ids().member())
                                        .term(subject.nextTerm())
                                        .context(new byte[] {1}))),
                Case.of(
                        "message.far-commit",
                        Section.MESSAGES,
                        "The transport decides nothing about Raft.",
                        "a MsgHeartbeat whose commit is far beyond the log",
                        "Raft gets it, and the process lives",
                        Checks.delivers(MESSAGE, subject -> subject.heartbeat(0).commit(1_000_000)))));
        for (MessageType type : MessageType.values()) {
            all.add(ofType(type));
        }
        return all;
    }

    private static byte[] heartbeat(Subject subject, long from, long to) {
        return Frames.message(RaftMessage.of(MessageType.MsgHeartbeat, from, to)
                .term(subject.nextTerm())
                .context(subject.nextMark())
                .bytes());
    }

    private static Case ofType(MessageType type) {
        String id = "message.type-" + type.name().substring("Msg".length()).toLowerCase(Locale.ROOT);
        return RaftMessage.isLocal(type)
                ? Case.of(
                        id,
                        Section.MESSAGES,
                        "Some types are only for the member itself.",
                        "a " + type,
                        STAYS,
                        Checks.goesOn(
                                MESSAGE,
                                subject -> Frames.message(message(subject, type).bytes())))
                : Case.of(
                        id,
                        Section.MESSAGES,
                        "All other types cross on the message stream.",
                        "a " + type,
                        "Raft gets it",
                        Checks.delivers(MESSAGE, subject -> message(subject, type)));
    }

    /** Returns a message with a stale term, so that a real Raft node ignores most message types. */
    private static RaftMessage message(Subject subject, MessageType type) {
        RaftMessage message = RaftMessage.of(
                        type, subject.ids().peer(), subject.ids().member())
                .term(1);
        return type == MessageType.MsgSnap
                ? message.snapshot(1, 1, subject.ids().member())
                : message;
    }

    private static void cut(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        byte[] frame = Checks.marked(subject, MESSAGE, subject.nextMark());
        int[] lengths = {1, 7, 8, 9, frame.length / 2, frame.length - 1};
        for (int length : lengths) {
            try (Feed feed = subject.feed(MESSAGE)) {
                feed.write(Arrays.copyOf(frame, length));
            }
        }
        Checks.expectNewStream(subject, MESSAGE);
    }
}
