package dev.rafthttp.conformance.cases;

import static dev.rafthttp.conformance.cases.Upload.PART;

import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Test cases for resumable snapshot uploads. */
final class Uploads {
    private static final String TAKEN = "204, and Raft gets the MsgSnap";
    private static final Pattern LIMIT = Pattern.compile("max-append-size=(\\d{1,15})");

    private Uploads() {}

    private interface Script {
        void run(Upload upload) throws IOException, BrokenRuleException, InterruptedException;
    }

    static List<Case> all() {
        String offers = "An offer is checked before anything is stored.";
        String inOrder = "Each byte is appended once, in order.";
        String intact = "A part is stored only if it is whole and matches its checksum.";
        String messages = "The message is a MsgSnap to this member, of the snapshot that was offered.";
        return List.of(
                of(
                        "whole",
                        "204 to the completion says that the data is stored, and that Raft has taken the message.",
                        "an offer, three parts and the completion",
                        TAKEN,
                        upload -> {
                            upload.begin(0);
                            upload.finishFrom(0);
                        }),
                of("unknown-length", "`Upload-Length` is optional.", "the same without a length", TAKEN, upload -> {
                    upload.begin(upload.offer(), 0);
                    upload.finishFrom(0);
                }),
                of(
                        "invalid-offer",
                        offers,
                        "an offer without `X-Rafthttp-Snapshot`",
                        "400 `invalid upload`",
                        upload -> Checks.expect(
                                upload.offered(upload.offer().without("X-Rafthttp-Snapshot")), 400, "invalid upload")),
                of(
                        "other-addressee",
                        offers,
                        "an offer with the ID of another member in `X-Raft-To`",
                        "412 `to field mismatch`",
                        upload -> Checks.expect(
                                upload.offered(upload.offer().with(Request.TO, other(upload))),
                                412,
                                "to field mismatch")),
                of(
                        "no-space",
                        offers,
                        "an offer of a petabyte",
                        "507 `not enough space for the snapshot`",
                        upload -> Checks.expect(
                                upload.offered(upload.offer().with("Upload-Length", "999999999999999")),
                                507,
                                "not enough space for the snapshot")),
                of(
                        "resumed",
                        "An offer tells the stored bytes and their digest, and ends the earlier ID.",
                        "a part, a new offer, a part to the old ID, and the rest with a message of a later term",
                        "404 `no such upload` to the old ID; " + TAKEN,
                        Uploads::resumed),
                of(
                        "other-sender",
                        "An upload belongs to its sender.",
                        "a part from another member",
                        "404 `no such upload`",
                        upload -> {
                            upload.begin(0);
                            Checks.expect(
                                    upload.subject.ask(
                                            upload.part(0).with(Request.FROM, other(upload)), upload.body(0)),
                                    404,
                                    "no such upload");
                        }),
                of(
                        "overtaken",
                        inOrder,
                        "the second part, and then the first on another connection",
                        TAKEN,
                        Uploads::overtaken),
                of(
                        "repeated-part",
                        inOrder,
                        "the first part twice, and the rest",
                        "409 `offset mismatch`; " + TAKEN,
                        upload -> {
                            beginWithPart(upload);
                            Checks.expect(upload.send(0), 409, "offset mismatch");
                            upload.finishFrom(PART);
                        }),
                of(
                        "damaged-part",
                        intact,
                        "a part with one wrong bit, and then all parts",
                        "400 `checksum mismatch`; " + TAKEN,
                        Uploads::damaged),
                of(
                        "cut-part",
                        intact,
                        "half of a part, the end of the connection, and a new offer",
                        "the offset is that of the part",
                        Uploads::cut),
                of(
                        "long-part",
                        "A part has at most `max-append-size` bytes, which is 16,384 or more.",
                        "the headers of a part of one byte more",
                        "413 at once",
                        Uploads::tooLong),
                of(
                        "early-completion",
                        "The completion names the length of the stored content.",
                        "the completion after the first part",
                        "409 `offset mismatch`",
                        upload -> {
                            beginWithPart(upload);
                            refusedAtEnd(upload, upload.completion(), 409, "offset mismatch");
                        }),
                of(
                        "wrong-digest",
                        "Content that does not match its digest is deleted, and Raft does not hear of it.",
                        "a completion with another digest, and a new offer",
                        "400 `digest mismatch`, and offset 0",
                        Uploads::wrongDigest),
                of(
                        "repeated-completion",
                        "The completion can be repeated.",
                        "the completion twice",
                        "204 twice, and Raft gets the MsgSnap once",
                        Uploads::repeated),
                of(
                        "other-to",
                        messages,
                        "a MsgSnap to another member",
                        "412 `to field mismatch`",
                        upload -> wrongMessage(
                                upload, upload.subject.ids().other(), upload.term, 412, "to field mismatch")),
                of(
                        "other-snapshot",
                        messages,
                        "a MsgSnap whose snapshot has another term",
                        "400 `invalid upload`",
                        upload -> wrongMessage(
                                upload, upload.subject.ids().member(), upload.term + 1, 400, "invalid upload")),
                of(
                        "cancelled",
                        "A cancellation deletes the stored bytes.",
                        "a part, `DELETE`, and a new offer",
                        "204, and offset 0",
                        upload -> {
                            beginWithPart(upload);
                            Checks.expect(upload.cancel(), 204, "");
                            upload.begin(0);
                        }),
                of(
                        "zstd",
                        "Each part is compressed by itself, or not at all. Offsets count the content.",
                        "a compressed part, a new offer, another compressed part, and a plain one",
                        TAKEN,
                        upload -> {
                            upload.beginWithZstd();
                            Checks.expect(upload.sendCompressed(0, upload.body(0)), 204, "");
                            upload.begin(Upload.PART);
                            Checks.expect(upload.sendCompressed(Upload.PART, upload.body(Upload.PART)), 204, "");
                            upload.finishFrom(2 * Upload.PART);
                        }),
                of(
                        "zstd-bomb",
                        "The limit of a part also holds for what it decompresses to.",
                        "a part that decompresses to one byte more than `max-append-size`",
                        "400 `invalid upload`",
                        upload -> Checks.expect(
                                upload.sendCompressed(0, new byte[upload.beginWithZstd() + 1]),
                                400,
                                "invalid upload")));
    }

    private static Case of(String id, String rule, String sent, String expected, Script script) {
        return Case.of(
                "upload." + id,
                Section.SNAPSHOTS,
                rule,
                sent,
                expected,
                subject -> {
                    try (Upload upload = new Upload(subject)) {
                        script.run(upload);
                    }
                },
                Need.PUSH);
    }

    private static String other(Upload upload) {
        return Long.toHexString(upload.subject.ids().other());
    }

    private static void beginWithPart(Upload upload) throws IOException, BrokenRuleException {
        upload.begin(0);
        Checks.expect(upload.send(0), 204, "");
    }

    private static void resumed(Upload upload) throws IOException, BrokenRuleException, InterruptedException {
        beginWithPart(upload);
        Request late = upload.part(PART);
        upload.useMessage(upload.subject.ids().member(), upload.term);
        upload.begin(PART);
        Checks.expect(upload.subject.ask(late, upload.body(PART)), 404, "no such upload");
        upload.finishFrom(PART);
    }

    private static void overtaken(Upload upload) throws IOException, BrokenRuleException, InterruptedException {
        upload.begin(0);
        try (HttpConnection second = upload.subject.connection()) {
            second.send(upload.part(PART));
            second.write(upload.body(PART));
            Checks.expect(upload.send(0), 204, "");
            Checks.expect(second.readResponse(), 204, "");
        }
        upload.finishFrom(2 * PART);
    }

    private static void damaged(Upload upload) throws IOException, BrokenRuleException, InterruptedException {
        upload.begin(0);
        byte[] body = upload.body(0);
        body[PART / 2] ^= 1;
        Checks.expect(upload.subject.ask(upload.part(0), body), 400, "checksum mismatch");
        upload.finishFrom(0);
    }

    private static void cut(Upload upload) throws IOException, BrokenRuleException {
        beginWithPart(upload);
        try (HttpConnection connection = upload.subject.connection()) {
            connection.send(upload.part(PART));
            connection.write(upload.bytes(PART, PART + PART / 2));
        }
        upload.begin(PART);
    }

    private static void tooLong(Upload upload) throws IOException, BrokenRuleException {
        String header = upload.begin(upload.offer(), 0).headers().field("upload-limit");
        Matcher found = LIMIT.matcher(header);
        long limit = found.find() ? Long.parseLong(found.group(1)) : 0;
        if (limit < PART) {
            throw new BrokenRuleException("`Upload-Limit: " + header + "`");
        }
        Request part = upload.part(0).with(Request.LENGTH, Long.toString(limit + 1));
        Checks.expect(upload.subject.ask(part, Checks.NOTHING), 413, "");
    }

    private static void refusedAtEnd(Upload upload, Request completion, int status, String words)
            throws IOException, BrokenRuleException, InterruptedException {
        Response response = upload.untilDone(completion);
        Checks.expect(response, status, words);
        Checks.expectNewStream(upload.subject, StreamKind.MESSAGE);
    }

    private static void wrongDigest(Upload upload) throws IOException, BrokenRuleException, InterruptedException {
        upload.begin(0);
        upload.sendFrom(0);
        Request completion = upload.completion().with("Repr-Digest", Upload.sha256(Checks.NOTHING));
        refusedAtEnd(upload, completion, 400, "digest mismatch");
        upload.begin(0);
    }

    private static void repeated(Upload upload) throws IOException, BrokenRuleException, InterruptedException {
        upload.begin(0);
        upload.finishFrom(0);
        Checks.expect(upload.untilDone(upload.completion()), 204, "");
        Checks.expectNewStream(upload.subject, StreamKind.MESSAGE);
    }

    private static void wrongMessage(Upload upload, long to, long snapshotTerm, int status, String words)
            throws IOException, BrokenRuleException, InterruptedException {
        upload.useMessage(to, snapshotTerm);
        upload.begin(0);
        upload.sendFrom(0);
        refusedAtEnd(upload, upload.completion(), status, words);
    }
}
