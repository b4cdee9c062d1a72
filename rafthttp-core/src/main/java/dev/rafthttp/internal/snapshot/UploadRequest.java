package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A request in a resumable upload; see section 17 of docs/reference/protocol.md. The uploaded content is the snapshot
 * data, followed by the message and the message's length as a u64.
 */
public sealed interface UploadRequest {
    /** Maximum part size. Proxies commonly limit bodies to 1 MB. */
    int MAX_PART_BYTES = 960 << 10;

    /** The lower bound of the part size limit. Every receiver accepts parts of this size. */
    int MIN_PART_BYTES = 16 << 10;

    /** Maximum parts in flight per upload. */
    int MAX_PARTS = 8;

    /** Returns the maximum part size, chosen so that one upload uses at most an eighth of {@code receiveBytes}. */
    static int maxPartBytes(long receiveBytes) {
        return partBytes(receiveBytes / 8 / MAX_PARTS);
    }

    /** Clamps a part size to the valid range. */
    static int partBytes(long wanted) {
        return (int) Math.max(MIN_PART_BYTES, Math.min(MAX_PART_BYTES, wanted));
    }

    /**
     * Starts or resumes an upload. Each offer is assigned a new ID, so that late parts of an earlier attempt are
     * rejected.
     *
     * @param group the snapshot's group, or {@link dev.rafthttp.Envelope#NO_GROUP}
     * @param length the content length in bytes, or -1 if unknown
     * @param inline whether the data is the message's own {@code snapshot.data}, rather than an accompanying file
     */
    record Offer(long group, long term, long index, long length, boolean inline) implements UploadRequest {}

    /** A request that refers to an existing upload by ID. */
    sealed interface ToUpload extends UploadRequest {
        String id();
    }

    /**
     * A range of the content.
     *
     * @param body the bytes. Buffer positions are never modified
     * @param isCompressed whether the body is independently compressed with the negotiated algorithm. The checksum
     *     covers the body as sent
     */
    record Part(String id, long offset, int crc32c, List<ByteBuffer> body, boolean isCompressed) implements ToUpload {

        /** Returns a copy that is marked as compressed. */
        public Part compressed() {
            return new Part(id, offset, crc32c, body, true);
        }

        /** Creates a part and computes its checksum. */
        public static Part of(String id, long offset, List<ByteBuffer> body) {
            CRC32C checksum = new CRC32C();
            body.forEach(piece -> checksum.update(piece.duplicate()));
            return new Part(id, offset, (int) checksum.getValue(), body, false);
        }

        /** Returns the body size. */
        public int bytes() {
            return body.stream().mapToInt(ByteBuffer::remaining).sum();
        }

        boolean isIntact() {
            return of(id, offset, body).crc32c == crc32c;
        }
    }

    /** Signals that all content has been sent, and requests the outcome. Idempotent. */
    record Complete(String id, long length, ByteString sha256) implements ToUpload {}

    /** Deletes the receiver's partial upload. */
    record Cancel(String id) implements ToUpload {}
}
