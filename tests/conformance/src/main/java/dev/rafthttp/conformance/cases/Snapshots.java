package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** Test cases for {@code POST /raft/snapshot}. */
final class Snapshots {
    private static final byte[] SNAPSHOT_DATA = new byte[100_000];

    private Snapshots() {}

    /** Builds the part of the request body that precedes the snapshot data. */
    private interface BodyPrefix extends Function<Subject, byte[]> {}

    static List<Case> all() {
        String lengths = "The body starts with the message length.";
        String rules = "The message must be a MsgSnap from the requesting peer to this member.";
        return List.of(
                Case.of(
                        "snapshot.data",
                        Section.SNAPSHOTS,
                        "A 204 response means that the snapshot data is stored and Raft accepted the message.",
                        "a MsgSnap with 100,000 bytes of data",
                        "204; the MsgSnap is delivered",
                        subject -> delivered(subject, SNAPSHOT_DATA)),
                Case.of(
                        "snapshot.empty-data",
                        Section.SNAPSHOTS,
                        "Snapshot data extends to the end of the body.",
                        "a MsgSnap with no data",
                        "204; the MsgSnap is delivered",
                        subject -> delivered(subject, Checks.EMPTY)),
                Case.of(
                        "snapshot.cut",
                        Section.SNAPSHOTS,
                        "A snapshot is not delivered if the last chunk of the body is missing.",
                        "a MsgSnap with data, then a disconnect before the last chunk",
                        "the message is not delivered",
                        Snapshots::cut),
                rejected(
                        "snapshot.short-message",
                        lengths,
                        "a message shorter than its declared length",
                        subject -> Frames.join(Frames.u64(1_000_000), snap(subject))),
                rejected(
                        "snapshot.absurd-length",
                        lengths,
                        "a declared message length of 2^63 bytes",
                        subject -> Frames.u64(1L << 63)),
                rejected("snapshot.no-message", lengths, "an empty body", subject -> Checks.EMPTY),
                rejected(
                        "snapshot.corrupt",
                        lengths,
                        "a malformed protobuf message",
                        subject -> Frames.message(new byte[] {-1, -1, -1})),
                rejected(
                        "snapshot.other-type",
                        rules,
                        "a MsgHeartbeat",
                        subject -> Frames.message(
                                subject.heartbeat(subject.nextMark()).bytes())),
                Case.of(
                        "snapshot.other-to",
                        Section.SNAPSHOTS,
                        rules,
                        "a MsgSnap addressed to another member",
                        "412 `to field mismatch`",
                        subject -> Checks.expect(
                                post(
                                        subject,
                                        Frames.message(snap(
                                                subject,
                                                subject.ids().peer(),
                                                subject.ids().other())),
                                        SNAPSHOT_DATA),
                                412,
                                "to field mismatch")));
    }

    private static Case rejected(String id, String rule, String sent, BodyPrefix prefix) {
        return Case.of(
                id,
                Section.SNAPSHOTS,
                rule,
                sent,
                "400",
                subject -> Checks.expect(post(subject, prefix.apply(subject), Checks.EMPTY), 400, ""),
                Precondition.MEMBER);
    }

    private static byte[] snap(Subject subject) {
        return snap(subject, subject.ids().peer(), subject.ids().member());
    }

    /** Returns a MsgSnap whose index is already committed, so that a real Raft node does not try to load the data. */
    private static byte[] snap(Subject subject, long from, long to) {
        return RaftMessage.of(MessageType.MsgSnap, from, to)
                .term(subject.nextTerm())
                .snapshot(
                        1,
                        1,
                        subject.ids().member(),
                        subject.ids().peer(),
                        subject.ids().other())
                .bytes();
    }

    private static Request request(Subject subject) {
        return subject.request("POST", "/raft/snapshot")
                .with("Content-Type", "application/octet-stream")
                .with(Request.ENCODING, "chunked");
    }

    private static Response post(Subject subject, byte[] prefix, byte[] data) throws IOException {
        try (HttpConnection connection = subject.connection()) {
            connection.send(request(subject));
            for (byte[] part : List.of(prefix, data)) {
                // An empty chunk would terminate the body.
                if (part.length > 0) {
                    connection.writeChunk(part);
                }
            }
            connection.endChunks();
            return connection.readResponse();
        }
    }

    private static void delivered(Subject subject, byte[] data)
            throws IOException, ProtocolViolationException, InterruptedException {
        byte[] message = snap(subject);
        Checks.expect(post(subject, Frames.message(message), data), 204, "");
        if (!subject.raft().exposesMessages()) {
            return;
        }
        Checks.expectOnly(message, List.of(subject.nextDelivery()));
    }

    private static void cut(Subject subject) throws IOException, ProtocolViolationException, InterruptedException {
        try (HttpConnection connection = subject.connection()) {
            connection.send(request(subject));
            connection.writeChunk(Frames.join(Frames.message(snap(subject)), Arrays.copyOf(SNAPSHOT_DATA, 1_000)));
        }
        Checks.expectNewStream(subject, StreamKind.MESSAGE);
    }
}
