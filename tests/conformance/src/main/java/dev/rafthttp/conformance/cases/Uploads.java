package dev.rafthttp.conformance.cases;

import static dev.rafthttp.conformance.cases.Upload.PART;

import dev.rafthttp.conformance.wire.Blocks;
import dev.rafthttp.conformance.wire.Hash;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/** Test cases for resumable snapshot uploads. */
final class Uploads {
    private static final String DELIVERED = "204; the MsgSnap is delivered";

    private Uploads() {}

    private interface Script {
        void run(Upload upload) throws IOException, ProtocolViolationException, InterruptedException;
    }

    static List<Case> all() {
        String offers = "An upload offer is validated before anything is stored.";
        String inOrder = "Each byte is appended once, in order.";
        String intact = "A block is stored only if it is complete and matches its checksum.";
        String messages = "The uploaded MsgSnap must specify the same recipient and snapshot as the offer.";
        return List.of(
                of(
                        "whole",
                        "An upload completes with 204 once the data is stored and Raft has accepted the message.",
                        "an offer, three parts and a completion request",
                        DELIVERED,
                        upload -> {
                            upload.begin(0);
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
                        "invalid-sender-term",
                        offers,
                        "an offer whose `X-Rafthttp-Sender-Term` exceeds 64 bits",
                        "400 `invalid upload`",
                        upload -> Checks.expect(
                                upload.offered(upload.offer().with(Upload.SENDER_TERM, "18446744073709551616")),
                                400,
                                "invalid upload")),
                of(
                        "obsolete",
                        "An upload from an earlier term is suspended and rejected while a later one is incomplete.",
                        "an offer, an offer from a later term, the first offer again, and again after a cancellation",
                        "404 `no such upload` for the first ID; 409 `obsolete upload`; " + DELIVERED,
                        Uploads::obsolete),
                of(
                        "other-recipient",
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
                        "an offer that declares a 1 PB snapshot",
                        "507 `not enough space for the snapshot`",
                        upload -> Checks.expect(
                                upload.offered(upload.offer().with("Upload-Length", "999999999999999")),
                                507,
                                "not enough space for the snapshot")),
                of(
                        "resumed",
                        "A new offer invalidates the old upload ID and returns the stored length and digest.",
                        "a new offer that resumes an upload, then a part with the old upload ID",
                        "404 `no such upload` for the old ID; " + DELIVERED,
                        Uploads::resumed),
                of(
                        "other-sender",
                        "Only the member that started an upload can append to it.",
                        "a part from another member",
                        "404 `no such upload`",
                        upload -> {
                            upload.begin(0);
                            Checks.expect(
                                    upload.subject.exchange(
                                            upload.part(0).with(Request.FROM, other(upload)), upload.body(0)),
                                    404,
                                    "no such upload");
                        }),
                of("gap", inOrder, "the second part, then all parts", "409 `offset mismatch`; " + DELIVERED, upload -> {
                    upload.begin(0);
                    Checks.expect(upload.send(PART), 409, "offset mismatch");
                    upload.finishFrom(0);
                }),
                of(
                        "repeated-part",
                        inOrder,
                        "the first part twice, then the remaining parts",
                        "409 `offset mismatch`; " + DELIVERED,
                        upload -> {
                            beginWithPart(upload);
                            Checks.expect(upload.send(0), 409, "offset mismatch");
                            upload.finishFrom(PART);
                        }),
                of(
                        "damaged-part",
                        intact,
                        "a part with a flipped bit, then all parts",
                        "400 `checksum mismatch`; " + DELIVERED,
                        Uploads::damaged),
                of(
                        "cut-part",
                        intact,
                        "half of a block, a disconnect, then a new offer",
                        "the upload resumes at the start of the truncated block",
                        Uploads::cut),
                of(
                        "long-part",
                        "A part must not extend beyond `Upload-Length`.",
                        "a part that is longer than the whole upload",
                        "400 `invalid upload`",
                        upload -> {
                            upload.begin(0);
                            Checks.expect(upload.send(0, Upload.block(new byte[3 * PART])), 400, "invalid upload");
                        }),
                of(
                        "early-completion",
                        "The offset of a completion request must equal the stored length.",
                        "a completion request after only the first part",
                        "409 `offset mismatch`",
                        upload -> {
                            beginWithPart(upload);
                            expectCompletionRejected(upload, upload.completion(), 409, "offset mismatch");
                        }),
                of(
                        "wrong-digest",
                        "An upload that fails digest verification is deleted and not delivered.",
                        "a completion request with an incorrect digest, then a new offer",
                        "400 `digest mismatch`; the new upload starts at offset 0",
                        Uploads::wrongDigest),
                of(
                        "repeated-completion",
                        "The completion request is idempotent.",
                        "the same completion request twice",
                        "204 twice; the MsgSnap is delivered once",
                        Uploads::repeated),
                of(
                        "other-to",
                        messages,
                        "a MsgSnap addressed to another member",
                        "412 `to field mismatch`",
                        upload -> wrongMessage(
                                upload, upload.subject.ids().other(), upload.term, 412, "to field mismatch")),
                of(
                        "other-snapshot",
                        messages,
                        "a MsgSnap with a different snapshot term",
                        "400 `invalid upload`",
                        upload -> wrongMessage(
                                upload, upload.subject.ids().member(), upload.term + 1, 400, "invalid upload")),
                of(
                        "canceled",
                        "Canceling an upload deletes the stored data.",
                        "a part, a `DELETE` request, then a new offer",
                        "204; the new upload starts at offset 0",
                        upload -> {
                            beginWithPart(upload);
                            Checks.expect(upload.cancel(), 204, "");
                            upload.begin(0);
                        }),
                of(
                        "zstd",
                        "Each part may be compressed independently. Offsets refer to uncompressed content.",
                        "a compressed part, a new offer, another compressed part, and an uncompressed part",
                        DELIVERED,
                        upload -> {
                            upload.beginWithZstd();
                            Checks.expect(upload.sendCompressed(0, upload.bytes(0, PART)), 204, "");
                            upload.begin(Upload.PART);
                            Checks.expect(upload.sendCompressed(PART, upload.bytes(PART, 2 * PART)), 204, "");
                            upload.finishFrom(2 * Upload.PART);
                        }),
                of(
                        "zstd-bomb",
                        "The block size limit also applies after decompression.",
                        "a block that decompresses to one byte more than its kind allows",
                        "400 `invalid upload`",
                        upload -> {
                            upload.beginWithZstd();
                            Checks.expect(
                                    upload.sendCompressed(0, new byte[Blocks.SMALL_BYTES + 1]), 400, "invalid upload");
                        }));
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
                Precondition.PUSH);
    }

    private static String other(Upload upload) {
        return Long.toHexString(upload.subject.ids().other());
    }

    private static void beginWithPart(Upload upload) throws IOException, ProtocolViolationException {
        upload.begin(0);
        Checks.expect(upload.send(0), 204, "");
    }

    private static void resumed(Upload upload) throws IOException, ProtocolViolationException, InterruptedException {
        beginWithPart(upload);
        Request late = upload.part(PART);
        upload.useMessage(upload.subject.ids().member(), upload.term);
        upload.begin(PART);
        Checks.expect(upload.subject.exchange(late, upload.body(PART)), 404, "no such upload");
        upload.finishFrom(PART);
    }

    private static void obsolete(Upload upload) throws IOException, ProtocolViolationException, InterruptedException {
        upload.begin(upload.offerWithTerm(), 0);
        try (Upload later = new Upload(upload.subject)) {
            later.begin(later.offerWithTerm(), 0);
            Checks.expect(upload.send(0), 404, "no such upload");
            Checks.expect(upload.offered(upload.offerWithTerm()), 409, "obsolete upload");
        }
        upload.begin(upload.offerWithTerm(), 0);
        upload.finishFrom(0);
    }

    private static void damaged(Upload upload) throws IOException, ProtocolViolationException, InterruptedException {
        upload.begin(0);
        byte[] body = upload.body(0);
        body[PART / 2] ^= 1;
        Checks.expect(upload.subject.exchange(upload.part(0), body), 400, "checksum mismatch");
        upload.finishFrom(0);
    }

    private static void cut(Upload upload) throws IOException, ProtocolViolationException {
        beginWithPart(upload);
        try (HttpConnection connection = upload.subject.connection()) {
            connection.send(upload.part(PART));
            connection.write(Arrays.copyOf(upload.body(PART), PART / 2));
        }
        upload.begin(PART);
    }

    private static void expectCompletionRejected(Upload upload, Request completion, int status, String bodyPrefix)
            throws IOException, ProtocolViolationException, InterruptedException {
        Response response = upload.pollUntilDone(completion);
        Checks.expect(response, status, bodyPrefix);
        Checks.expectNewStream(upload.subject, StreamKind.MESSAGE);
    }

    private static void wrongDigest(Upload upload)
            throws IOException, ProtocolViolationException, InterruptedException {
        upload.begin(0);
        upload.sendFrom(0);
        Request completion = upload.completion().with("X-Rafthttp-Digest", Hash.xxh3(Checks.EMPTY));
        expectCompletionRejected(upload, completion, 400, "digest mismatch");
        upload.begin(0);
    }

    private static void repeated(Upload upload) throws IOException, ProtocolViolationException, InterruptedException {
        upload.begin(0);
        upload.finishFrom(0);
        Checks.expect(upload.pollUntilDone(upload.completion()), 204, "");
        Checks.expectNewStream(upload.subject, StreamKind.MESSAGE);
    }

    private static void wrongMessage(Upload upload, long to, long snapshotTerm, int status, String bodyPrefix)
            throws IOException, ProtocolViolationException, InterruptedException {
        upload.useMessage(to, snapshotTerm);
        upload.begin(0);
        upload.sendFrom(0);
        expectCompletionRejected(upload, upload.completion(), status, bodyPrefix);
    }
}
