package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.protocol.Refusal;
import java.util.List;

/** The response of a member to an {@link UploadRequest}. */
public sealed interface UploadResponse {
    /**
     * An offer is accepted.
     *
     * @param offset how many bytes the receiver has
     * @param sha256 of these bytes
     * @param encodings the algorithms with which parts may be compressed
     */
    record Accepted(String id, long offset, ByteString sha256, int maxPartBytes, List<String> encodings)
            implements UploadResponse {}

    /** A response without details. */
    enum Status implements UploadResponse {
        /** The part is stored, the snapshot is taken, or the upload is deleted. */
        DONE,
        /** The receiver is at work. The sender repeats its request. */
        PENDING
    }

    /** A refusal, and its cause for people, with the numbers. */
    record Refused(Refusal refusal, String why) implements UploadResponse {}
}
