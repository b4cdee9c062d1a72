package dev.rafthttp.internal.tls;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;

/**
 * Reads the first private key from a PEM file, and verifies that it matches a public key.
 *
 * <p>The JDK reads only PKCS#8, which is {@code SEQUENCE { 0, algorithm, OCTET STRING }}. OpenSSL's RSA PRIVATE KEY
 * (PKCS#1) and EC PRIVATE KEY (SEC1) blocks contain only the contents of that octet string. This class converts them to
 * PKCS#8, taking the algorithm from the public key. As in Go, the content determines the format, not the label.
 */
final class PrivateKeys {
    private static final String LABEL = "PRIVATE KEY";

    private PrivateKeys() {}

    static PrivateKey read(PemFile file, PublicKey publicKey) throws InvalidPemException {
        List<PemFile.Block> keys = file.labelled(LABEL);
        if (keys.isEmpty()) {
            throw new InvalidPemException("contains no private key");
        }
        PemFile.Block block = keys.get(0);
        if (block.isEncrypted()) {
            throw new InvalidPemException("is encrypted; decrypt it with: openssl pkey -in FILE -out FILE.plain");
        }
        PrivateKey key = parse(block.bytes(), publicKey);
        if (!isKeyPair(key, publicKey)) {
            throw new InvalidPemException("does not match the certificate");
        }
        return key;
    }

    private static PrivateKey parse(byte[] key, PublicKey publicKey) throws InvalidPemException {
        try {
            return KeyFactory.getInstance(publicKey.getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(pkcs8(key, publicKey)));
        } catch (NoSuchAlgorithmException e) {
            throw new InvalidPemException(
                    "cannot be loaded, because this Java runtime does not support " + publicKey.getAlgorithm()
                            + " keys; before Java 22, elliptic curve keys need the module jdk.crypto.ec",
                    e);
        } catch (GeneralSecurityException | InvalidPemException e) {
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

    private static byte[] pkcs8(byte[] key, PublicKey publicKey) throws InvalidPemException {
        Der fields = Der.of(key);
        if (fields.elementAt(fields.first().end).tag() == Der.SEQUENCE) {
            return key;
        }
        byte[] algorithm = Der.of(publicKey.getEncoded()).first().encoded();
        return Der.encode(
                Der.SEQUENCE, Der.encode(Der.INTEGER, new byte[] {0}), algorithm, Der.encode(Der.OCTET_STRING, key));
    }
}
