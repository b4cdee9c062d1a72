package dev.rafthttp.internal.snapshot;

import com.google.protobuf.ByteString;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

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

    /** Returns the digest of the bytes so far, without resetting it. */
    static ByteString peek(MessageDigest soFar) {
        return ByteString.copyFrom(copy(soFar).digest());
    }

    static MessageDigest copy(MessageDigest soFar) {
        try {
            return (MessageDigest) soFar.clone();
        } catch (CloneNotSupportedException e) {
            throw new IllegalStateException("cannot clone SHA-256 digest from provider " + soFar.getProvider(), e);
        }
    }
}
