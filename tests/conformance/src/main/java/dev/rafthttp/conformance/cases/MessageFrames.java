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
    private static final String DISCARDED = "the message is discarded and the stream remains usable";
    private static final String CORRUPT =
            "Corrupt input closes the stream without crashing the process or delivering a message.";
    private static final String LENGTHS = "Memory use depends on the bytes received, not on a declared length.";
    private static final String RULES =
            "A message with an invalid sender, recipient or type is discarded without closing the stream.";

    private MessageFrames() {}

    static List<Case> all() {
        List<Case> all = new ArrayList<>(List.of(
                Case.of(
                        "message.heartbeat",
                        Section.MESSAGE_FRAMES,
                        "A link heartbeat (a MsgHeartbeat with `from` and `to` set to 0) is not delivered to Raft.",
                        "a link heartbeat",
                        DISCARDED,
                        Checks.ignores(MESSAGE, ignored -> MESSAGE.linkHeartbeat())),
                Case.of(
                        "message.empty",
                        Section.MESSAGES,
                        "An empty message is invalid.",
                        "a frame of length 0",
                        DISCARDED,
                        Checks.ignores(MESSAGE, ignored -> Frames.u64(0))),
                Case.of(
                        "message.cut",
                        Section.LIMITS,
                        "A truncated frame is not delivered.",
                        "messages truncated at various offsets, with a disconnect after each message",
                        "nothing is delivered and a new stream is usable",
                        MessageFrames::cut),
                Case.of(
                        "message.corrupt",
                        Section.LIMITS,
                        CORRUPT,
                        "a frame with invalid protobuf",
                        "the stream is closed",
                        Checks.closesStream(MESSAGE, ignored -> Frames.message(new byte[] {-1, -1, -1}))),
                Case.of(
                        "message.length",
                        Section.LIMITS,
                        LENGTHS,
                        "a frame that declares a length of 2^63 bytes",
                        "the stream is closed",
                        Checks.closesStream(MESSAGE, ignored -> Frames.u64(1L << 63))),
                Case.of(
                        "message.length-limit",
                        Section.LIMITS,
                        LENGTHS,
                        "a frame that declares a length of 512 MiB + 1 byte",
                        "the stream is closed",
                        Checks.closesStream(MESSAGE, ignored -> Frames.u64((512L << 20) + 1))),
                Case.of(
                        "message.unknown-fields",
                        Section.LIMITS,
                        "Decoding cost is bounded.",
                        "a MsgHeartbeat with 8 MiB of unknown fields",
                        "the other stream still delivers messages; this stream may be closed",
                        CostlyFrames.of(
                                MESSAGE,
                                subject -> Frames.message(subject.heartbeat(1)
                                        .raw(CostlyFrames.unknownFields(8 << 20))
                                        .bytes()))),
                Case.of(
                        "message.other-from",
                        Section.MESSAGES,
                        RULES,
                        "a MsgHeartbeat from a member other than the stream's sender",
                        DISCARDED,
                        Checks.ignores(
                                MESSAGE,
                                subject -> heartbeat(
                                        subject,
                                        subject.ids().other(),
                                        subject.ids().member())),
                        Precondition.MESSAGES),
                Case.of(
                        "message.other-to",
                        Section.MESSAGES,
                        RULES,
                        "a MsgHeartbeat addressed to another member",
                        DISCARDED,
                        Checks.ignores(
                                MESSAGE,
                                subject -> heartbeat(
                                        subject,
                                        subject.ids().peer(),
                                        subject.ids().other()))),
                Case.of(
                        "message.forwarded",
                        Section.MESSAGES,
                        "Raft forwards some messages without changing their `from` field.",
                        "a MsgReadIndex forwarded on behalf of a third member",
                        "the message is delivered",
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
                        "The transport treats the message context as opaque.",
                        "a MsgHeartbeatResp with a one-byte context",
                        "the message is delivered and the process does not crash",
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
                        "The transport does not validate Raft semantics.",
                        "a MsgHeartbeat with a commit index far beyond the end of the log",
                        "the message is delivered and the process does not crash",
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
                        "Local message types are not accepted from peers.",
                        "a " + type,
                        DISCARDED,
                        Checks.ignores(
                                MESSAGE,
                                subject -> Frames.message(message(subject, type).bytes())))
                : Case.of(
                        id,
                        Section.MESSAGES,
                        "The message stream carries all non-local message types.",
                        "a " + type,
                        "the message is delivered",
                        Checks.delivers(MESSAGE, subject -> message(subject, type)));
    }

    /**
     * Returns a message of the given type. Its term is stale, which causes a real Raft node to ignore the message in
     * most cases.
     */
    private static RaftMessage message(Subject subject, MessageType type) {
        RaftMessage message = RaftMessage.of(
                        type, subject.ids().peer(), subject.ids().member())
                .term(1);
        return type == MessageType.MsgSnap
                ? message.snapshot(1, 1, subject.ids().member())
                : message;
    }

    private static void cut(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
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
