package dev.rafthttp.internal.protocol;

import java.util.List;

/** The response to a request of a resumable upload. */
public sealed interface UploadResponse permits UploadResponse.Accepted, UploadResponse.Status, Rejection {
    /**
     * Accepts an offer.
     *
     * @param offset the number of bytes that the receiver has already stored
     * @param digest the digest of the stored bytes
     * @param encodings the supported compression algorithms for parts
     */
    record Accepted(String id, long offset, String digest, List<String> encodings) implements UploadResponse {}

    /** A response without details. */
    enum Status implements UploadResponse {
        /** The part was stored, the snapshot was accepted, or the upload was deleted. */
        DONE,
        /** The receiver is still working, and the sender should repeat the request. */
        PENDING,
        /** The receiver's node holds the snapshot, and the sender should repeat the completion to learn the outcome. */
        WAITING
    }
}
