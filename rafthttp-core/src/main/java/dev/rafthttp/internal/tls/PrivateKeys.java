package dev.rafthttp.internal.tls;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;

/**
 * Reads the private key from a PEM file, and verifies that it matches a public key.
 *
 * <p>The JDK reads only PKCS#8, which is {@code SEQUENCE { 0, algorithm, OCTET STRING }}. OpenSSL's RSA PRIVATE KEY
 * (PKCS#1) and EC PRIVATE KEY (SEC1) blocks contain only the contents of that octet string. This class converts them to
 * PKCS#8, taking the algorithm from the public key.
 */
final class PrivateKeys {
    private static final String LABEL = "PRIVATE KEY";

    private static final int INTEGER = 0x02;
    private static final int OCTET_STRING = 0x04;
    private static final int SEQUENCE = 0x30;

    /** In DER, a length above 127 is preceded by a byte that holds this value plus the number of length bytes. */
    private static final int LONG_LENGTH = 0x80;

    private PrivateKeys() {}

    static PrivateKey read(PemFile file, PublicKey publicKey) throws InvalidPemException {
        List<PemFile.Block> keys = file.labelled(LABEL);
        if (keys.size() != 1) {
            throw new InvalidPemException("contains " + (keys.isEmpty() ? "no" : keys.size()) + " private keys");
        }
        PemFile.Block block = keys.get(0);
        if (block.isEncrypted()) {
            throw new InvalidPemException("is encrypted; decrypt it with: openssl pkey -in FILE -out FILE.plain");
        }
        byte[] bytes = block.bytes();
        PrivateKey key = parse(block.label().equals(LABEL) ? bytes : pkcs8(publicKey, bytes), publicKey);
        if (!isKeyPair(key, publicKey)) {
            throw new InvalidPemException("does not match the certificate");
        }
        return key;
    }

    private static PrivateKey parse(byte[] pkcs8, PublicKey publicKey) throws InvalidPemException {
        try {
            return KeyFactory.getInstance(publicKey.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException e) {
            throw new InvalidPemException(
                    "contains no valid " + publicKey.getAlgorithm() + " private key matching the certificate: "
                            + e.getMessage(),
                    e);
        }
    }

    private static boolean isKeyPair(PrivateKey key, PublicKey publicKey) throws InvalidPemException {
        if (key instanceof RSAKey one && publicKey instanceof RSAKey other) {
            return one.getModulus().equals(other.getModulus());
        }
        try {
            String algorithm = publicKey.getAlgorithm();
            Signature signature = Signature.getInstance(algorithm.equals("EC") ? "SHA256withECDSA" : algorithm);
            signature.initSign(key);
            signature.update(publicKey.getEncoded());
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update(publicKey.getEncoded());
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            throw new InvalidPemException("cannot be used for signing: " + e.getMessage(), e);
        }
    }

    private static byte[] pkcs8(PublicKey publicKey, byte[] key) {
        return der(SEQUENCE, der(INTEGER, new byte[] {0}), algorithm(publicKey.getEncoded()), der(OCTET_STRING, key));
    }

    /**
     * Extracts the algorithm from a JDK-encoded SubjectPublicKeyInfo, {@code SEQUENCE { SEQUENCE algorithm, BIT STRING
     * }}.
     */
    private static byte[] algorithm(byte[] publicKeyInfo) {
        int start = contentOffset(publicKeyInfo, 0);
        int length = contentOffset(publicKeyInfo, start) + Byte.toUnsignedInt(publicKeyInfo[start + 1]) - start;
        byte[] algorithm = new byte[length];
        System.arraycopy(publicKeyInfo, start, algorithm, 0, length);
        return algorithm;
    }

    /**
     * Returns the offset after a DER tag and length. The algorithm identifier is always shorter than 128 bytes, but the
     * enclosing sequence may need a multi-byte length.
     */
    private static int contentOffset(byte[] der, int offset) {
        int length = Byte.toUnsignedInt(der[offset + 1]);
        return offset + 2 + (length < LONG_LENGTH ? 0 : length - LONG_LENGTH);
    }

    private static byte[] der(int tag, byte[]... contents) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] each : contents) {
            content.writeBytes(each);
        }
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        whole.write(tag);
        int length = content.size();
        if (length < LONG_LENGTH) {
            whole.write(length);
        } else {
            int bytes = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + Byte.SIZE - 1) / Byte.SIZE;
            whole.write(LONG_LENGTH + bytes);
            for (int shift = (bytes - 1) * Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
                whole.write(length >>> shift);
            }
        }
        whole.writeBytes(content.toByteArray());
        return whole.toByteArray();
    }
}
