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
    private interface Opening extends Function<Subject, byte[]> {}

    static List<Case> all() {
        String lengths = "The body begins with the length of the message.";
        String rules = "Only a MsgSnap from the sender to this member is taken.";
        return List.of(
                Case.of(
                        "snapshot.data",
                        Section.SNAPSHOTS,
                        "204 says that snapshot data is stored, and that Raft has taken the message.",
                        "a MsgSnap and snapshot data of 100,000 bytes",
                        "204, and Raft gets the MsgSnap",
                        subject -> taken(subject, SNAPSHOT_DATA)),
                Case.of(
                        "snapshot.empty-data",
                        Section.SNAPSHOTS,
                        "Snapshot data goes to the end of the body.",
                        "a MsgSnap and snapshot data of 0 bytes",
                        "204, and Raft gets the MsgSnap",
                        subject -> taken(subject, Checks.NOTHING)),
                Case.of(
                        "snapshot.cut",
                        Section.SNAPSHOTS,
                        "A chunked body without its last chunk is not complete.",
                        "a MsgSnap and snapshot data without the last chunk, and the end of the connection",
                        "Raft does not get it",
                        Snapshots::cut),
                refused(
                        "snapshot.short-message",
                        lengths,
                        "a message that is shorter than its length",
                        subject -> Frames.join(Frames.u64(1_000_000), snap(subject))),
                refused("snapshot.absurd-length", lengths, "a message of 2^63 bytes", subject -> Frames.u64(1L << 63)),
                refused("snapshot.no-message", lengths, "an empty body", subject -> Checks.NOTHING),
                refused(
                        "snapshot.corrupt",
                        lengths,
                        "a message that is no protobuf",
                        subject -> Frames.message(new byte[] {-1, -1, -1})),
                refused(
                        "snapshot.other-type",
                        rules,
                        "a MsgHeartbeat",
                        subject -> Frames.message(
                                subject.heartbeat(subject.nextMark()).bytes())),
                Case.of(
                        "snapshot.other-to",
                        Section.SNAPSHOTS,
                        rules,
                        "a MsgSnap to another member",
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

    private static Case refused(String id, String rule, String sent, Opening opening) {
        return Case.of(
                id,
                Section.SNAPSHOTS,
                rule,
                sent,
                "400",
                subject -> Checks.expect(post(subject, opening.apply(subject), Checks.NOTHING), 400, ""),
                Need.MEMBER);
    }

    private static byte[] snap(Subject subject) {
        return snap(subject, subject.ids().peer(), subject.ids().member());
    }

    /** Returns a MsgSnap at an already committed index, so that a real Raft node does not load the data. */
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

    private static Response post(Subject subject, byte[] opening, byte[] data) throws IOException {
        try (HttpConnection connection = subject.connection()) {
            connection.send(request(subject));
            for (byte[] part : List.of(opening, data)) {
                // An empty chunk would terminate the body.
                if (part.length > 0) {
                    connection.writeChunk(part);
                }
            }
            connection.endChunks();
            return connection.readResponse();
        }
    }

    private static void taken(Subject subject, byte[] data)
            throws IOException, BrokenRuleException, InterruptedException {
        byte[] message = snap(subject);
        Checks.expect(post(subject, Frames.message(message), data), 204, "");
        if (!subject.raft().showsMessages()) {
            return;
        }
        Checks.expectOnly(message, List.of(subject.nextTaken()));
    }

    private static void cut(Subject subject) throws IOException, BrokenRuleException, InterruptedException {
        try (HttpConnection connection = subject.connection()) {
            connection.send(request(subject));
            connection.writeChunk(Frames.join(Frames.message(snap(subject)), Arrays.copyOf(SNAPSHOT_DATA, 1_000)));
        }
        Checks.expectNewStream(subject, StreamKind.MESSAGE);
    }
}
