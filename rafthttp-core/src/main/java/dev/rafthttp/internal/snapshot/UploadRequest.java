package dev.rafthttp.internal.snapshot;

import java.nio.ByteBuffer;

/**
 * A request in a resumable upload; see section 17 of docs/reference/protocol.md. The uploaded content is the snapshot
 * data, followed by the message and the message's length as a u64.
 */
public sealed interface UploadRequest {
    /**
     * Starts or resumes an upload. Each offer is assigned a new ID, so that late parts of an earlier attempt are
     * rejected.
     *
     * @param group the snapshot's group, or {@link dev.rafthttp.Envelope#NO_GROUP}
     * @param senderTerm the term of the MsgSnap, or 0 if it has none
     * @param term the term in the snapshot's metadata
     * @param length the content length in bytes
     * @param inline whether the data is the message's own {@code snapshot.data}, rather than an accompanying file
     */
    record Offer(long group, long senderTerm, long term, long index, long length, boolean inline)
            implements UploadRequest {}

    /** A request that refers to an existing upload by ID. The sender adds its view of a part. */
    non-sealed interface ToUpload extends UploadRequest {
        String id();
    }

    /**
     * The next bytes of a part's body, as the receiver sees them.
     *
     * @param offset the offset of the part in the content
     * @param position the offset of the bytes in the body
     */
    record PartData(String id, long offset, long position, ByteBuffer bytes, boolean isLast) implements ToUpload {}

    /** Signals that all content has been sent, and requests the outcome. Idempotent. */
    record Complete(String id, long length, String digest) implements ToUpload {}

    /** Deletes the receiver's partial upload. */
    record Cancel(String id) implements ToUpload {}
}
