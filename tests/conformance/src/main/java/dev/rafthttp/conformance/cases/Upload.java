package dev.rafthttp.conformance.cases;

import dev.rafthttp.conformance.member.Subject;
import dev.rafthttp.conformance.wire.Blocks;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.Hash;
import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.RaftMessage;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/** The client side of one resumable upload. Closing it cancels the upload. Not thread-safe. */
final class Upload implements AutoCloseable {
    static final String PATH = "/raft/snapshot/uploads";
    static final String SENDER_TERM = "X-Rafthttp-Sender-Term";

    /** The content size of a part, which is sent as one block. */
    static final int PART = 16_384;

    private static final Duration PROCESSING_TIMEOUT = Duration.ofSeconds(10);

    final Subject subject;

    /** The snapshot term. It is unique, so that a test case never resumes an upload from an earlier case. */
    final long term;

    private final byte[] data = new byte[2 * PART + 1_000];
    private long senderTerm;
    private byte[] message = Checks.EMPTY;
    private byte[] content = Checks.EMPTY;
    private String location = "";

    Upload(Subject subject) {
        this.subject = subject;
        term = subject.nextTerm();
        new Random(term).nextBytes(data);
        useMessage(subject.ids().member(), term);
    }

    /**
     * Replaces the MsgSnap at the end of the upload with a new message that has a higher term. The message uses
     * snapshot index 1, which all members have already committed.
     */
    void useMessage(long to, long snapshotTerm) {
        senderTerm = subject.nextTerm();
        message = RaftMessage.of(MessageType.MsgSnap, subject.ids().peer(), to)
                .term(senderTerm)
                .snapshot(
                        1,
                        snapshotTerm,
                        subject.ids().member(),
                        subject.ids().peer(),
                        subject.ids().other())
                .bytes();
        content = Frames.join(data, message, Frames.u64(message.length));
    }

    byte[] bytes(int from, int to) {
        return Arrays.copyOfRange(content, from, to);
    }

    Request offer() {
        return request("POST", PATH, 0)
                .with("Upload-Complete", "?0")
                .with("Upload-Length", Integer.toString(content.length))
                .with("X-Rafthttp-Snapshot", term + "-1");
    }

    /** Returns an offer with the optional header that states the term of the MsgSnap. */
    Request offerWithTerm() {
        return offer().with(SENDER_TERM, Long.toString(senderTerm));
    }

    /** Sends an upload offer and verifies how many bytes the receiver already has. */
    Response begin(int stored) throws IOException, ProtocolViolationException {
        return begin(offer(), stored);
    }

    Response begin(Request offer, int stored) throws IOException, ProtocolViolationException {
        Response response = offered(offer);
        Checks.expect(response, 201, "");
        String url = response.headers().field("location");
        if (!url.matches(".*" + PATH + "/[A-Za-z0-9-]{1,64}") || (!location.isEmpty() && url.endsWith(location))) {
            throw new ProtocolViolationException("Location header does not contain a new upload ID: " + url);
        }
        location = url.substring(url.lastIndexOf(PATH));
        String offset = response.headers().field("upload-offset");
        String digest = response.headers().field("x-rafthttp-digest");
        if (!offset.equals(Integer.toString(stored)) || !digest.equals(Hash.xxh3(bytes(0, stored)))) {
            throw new ProtocolViolationException("incorrect offset or digest in the offer response: offset " + offset
                    + " (expected " + stored + "), digest `" + digest + "`");
        }
        return response;
    }

    /** Sends an offer and returns the response. Skips the case if uploads are not supported. */
    Response offered(Request offer) throws IOException, ProtocolViolationException {
        Response response = pollUntilDone(offer);
        if (List.of(404, 405, 501).contains(response.status())
                && !response.text().matches("(?s)(error sender|invalid from).*")) {
            throw new UnsupportedFeatureException("resumable snapshot uploads");
        }
        return response;
    }

    /** Returns the request for the part at the given offset. */
    Request part(int offset) {
        return part(offset, body(offset));
    }

    private Request part(int offset, byte[] body) {
        return patch(offset, body.length).with("Upload-Complete", "?0");
    }

    /** Starts the upload. Skips the case if compressed parts are not supported. */
    void beginWithZstd() throws IOException, ProtocolViolationException {
        Headers accepted = begin(0).headers();
        if (!accepted.field("accept-encoding").toLowerCase(Locale.ROOT).contains("zstd")) {
            throw new UnsupportedFeatureException("compressed upload parts");
        }
    }

    Response sendCompressed(int offset, byte[] bytes) throws IOException {
        try (Blocks blocks = new Blocks(true)) {
            return send(offset, blocks.compressed(Blocks.SMALL, bytes));
        }
    }

    byte[] body(int offset) {
        return block(bytes(offset, Math.min(offset + PART, content.length)));
    }

    static byte[] block(byte[] bytes) {
        try (Blocks blocks = new Blocks(true)) {
            return blocks.plain(bytes);
        }
    }

    Response send(int offset, byte[] body) throws IOException {
        return subject.exchange(part(offset, body), body);
    }

    Response send(int offset) throws IOException {
        return send(offset, body(offset));
    }

    /** Sends all parts, starting at the given offset. */
    void sendFrom(int from) throws IOException, ProtocolViolationException {
        for (int offset = from; offset < content.length; offset += PART) {
            Checks.expect(send(offset), 204, "");
        }
    }

    Request completion() {
        return patch(content.length, 0).with("Upload-Complete", "?1").with("X-Rafthttp-Digest", Hash.xxh3(content));
    }

    /** Sends the remaining parts, completes the upload, and asserts that the message is delivered. */
    void finishFrom(int from) throws IOException, ProtocolViolationException, InterruptedException {
        sendFrom(from);
        Checks.expect(pollUntilDone(completion()), 204, "");
        if (!subject.raft().exposesMessages()) {
            return;
        }
        Checks.expectOnly(message, List.of(subject.nextDelivery()));
    }

    Response cancel() throws IOException, ProtocolViolationException {
        return pollUntilDone(subject.request("DELETE", location));
    }

    /** Sends a request with an empty body, and repeats it as long as the response status is 202. */
    Response pollUntilDone(Request request) throws IOException, ProtocolViolationException {
        long start = System.nanoTime();
        Response response = subject.exchange(request, Checks.EMPTY);
        while (response.status() == 202) {
            if (System.nanoTime() - start > subject.limit(PROCESSING_TIMEOUT).toNanos()) {
                throw new ProtocolViolationException("upload request timed out: still receiving 202 responses after "
                        + PROCESSING_TIMEOUT.toSeconds() + " s");
            }
            response = subject.exchange(request, Checks.EMPTY);
        }
        return response;
    }

    private Request patch(int offset, int length) {
        return request("PATCH", location, length).with("Upload-Offset", Integer.toString(offset));
    }

    private Request request(String method, String path, int length) {
        return subject.request(method, path)
                .with("Content-Type", "application/partial-upload")
                .with(Request.LENGTH, Integer.toString(length));
    }

    @Override
    public void close() throws IOException, ProtocolViolationException {
        if (!location.isEmpty()) {
            cancel();
        }
    }
}
