package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A request of a resumable upload; section 17 of docs/reference/protocol.md. The content of an upload is the snapshot
 * data, the message, and the length of the message as a u64.
 */
public sealed interface UploadRequest {
    /** The largest part. Proxies commonly limit bodies to 1 MB. */
    int MAX_PART_BYTES = 960 << 10;

    /** A part of this size is always accepted. */
    int MIN_PART_BYTES = 16 << 10;

    /** How many parts of one upload may be in flight. */
    int MAX_PARTS = 8;

    /** The largest part for a member with so much memory for receiving: the parts of an upload take an eighth of it. */
    static int maxPartBytes(long receiveBytes) {
        return partBytes(receiveBytes / 8 / MAX_PARTS);
    }

    /** The valid size of a part that is nearest to a wanted one. */
    static int partBytes(long wanted) {
        return (int) Math.max(MIN_PART_BYTES, Math.min(MAX_PART_BYTES, wanted));
    }

    /**
     * Begins or resumes an upload. It gets a new ID, so that no late part of an earlier try is taken.
     *
     * @param group of the snapshot, or {@link dev.rafthttp.Envelope#NO_GROUP}
     * @param length of the content in bytes; -1 if unknown
     * @param inline whether the data is the message's own {@code snapshot.data}, rather than separate data
     */
    record Offer(long group, long term, long index, long length, boolean inline) implements UploadRequest {}

    /** A request to an upload that an offer has begun. */
    sealed interface ToUpload extends UploadRequest {
        String id();
    }

    /**
     * The bytes from an offset on.
     *
     * @param body its positions are never changed
     * @param isCompressed whether the body is compressed, by itself, with the algorithm of both ends. The checksum is
     *     that of the body
     */
    record Part(String id, long offset, int crc32c, List<ByteBuffer> body, boolean isCompressed) implements ToUpload {

        /** The same bytes, marked as compressed. */
        public Part compressed() {
            return new Part(id, offset, crc32c, body, true);
        }

        /** A part with the checksum of its body. */
        public static Part of(String id, long offset, List<ByteBuffer> body) {
            CRC32C checksum = new CRC32C();
            body.forEach(piece -> checksum.update(piece.duplicate()));
            return new Part(id, offset, (int) checksum.getValue(), body, false);
        }

        /** The size of the body. */
        public int bytes() {
            return body.stream().mapToInt(ByteBuffer::remaining).sum();
        }

        boolean isIntact() {
            return of(id, offset, body).crc32c == crc32c;
        }
    }

    /** Says that all content has been sent, and asks for the outcome. It may be repeated. */
    record Complete(String id, long length, ByteString sha256) implements ToUpload {}

    /** Deletes what the receiver has. */
    record Cancel(String id) implements ToUpload {}
}
