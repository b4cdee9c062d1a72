package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;

/** SHA-256 helpers for upload content. */
final class Sha256 {
    private Sha256() {}

    static MessageDigest create() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    /**
     * Returns the digest that would result from adding {@code further} to {@code soFar}, without modifying either
     * argument.
     */
    static ByteString peek(MessageDigest soFar, List<ByteBuffer> further) {
        try {
            MessageDigest copy = (MessageDigest) soFar.clone();
            further.forEach(piece -> copy.update(piece.duplicate()));
            return ByteString.copyFrom(copy.digest());
        } catch (CloneNotSupportedException e) {
            throw new IllegalStateException("cannot clone SHA-256 digest from provider " + soFar.getProvider(), e);
        }
    }
}
