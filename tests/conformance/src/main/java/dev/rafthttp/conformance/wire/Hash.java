package dev.rafthttp.conformance.wire;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.zip.CRC32C;

/** Digest and checksum helpers. */
public final class Hash {
    private Hash() {}

    /** Returns the SHA-256 digest in Base64, as used in digest headers. */
    public static String sha256Base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(of("SHA-256", bytes));
    }

    /** Returns the CRC32C checksum of the bytes, formatted as a {@code Content-Digest} header value. */
    public static String crc32c(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return "crc32c=:"
                + Base64.getEncoder()
                        .encodeToString(ByteBuffer.allocate(4)
                                .putInt((int) checksum.getValue())
                                .array()) + ":";
    }

    /** Returns the SHA-1 digest, from which etcd derives its IDs. */
    public static byte[] sha1(byte[] bytes) {
        return of("SHA-1", bytes);
    }

    private static byte[] of(String algorithm, byte[] bytes) {
        try {
            return MessageDigest.getInstance(algorithm).digest(bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("unsupported digest algorithm: " + algorithm, e);
        }
    }
}
