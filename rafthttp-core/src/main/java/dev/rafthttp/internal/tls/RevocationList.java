package dev.rafthttp.internal.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * One CRL (RFC 5280, section 5). The JDK creates many objects per entry, so a large CRL would exhaust a small heap.
 * This class keeps the encoded CRL and an index, and has the JDK parse only the entry that it looks up. Immutable.
 */
final class RevocationList {
    /** The encoded OID of the entry extension that names the issuer of this and later entries in an indirect CRL. */
    private static final byte[] CERTIFICATE_ISSUER = {0x06, 0x03, 0x55, 0x1d, 0x1d};

    private final byte[] array;
    private final Der crl;
    private final Der signed;
    private final Der entries;
    private final X509CRL header;

    /** One sorted element per entry: the hash of its serial number in the upper half, its offset in the lower. */
    private final long[] index;

    /** The ascending offsets of the entries that name an issuer. */
    private final long[] issuerEntries;

    RevocationList(byte[] array, Der crl) throws InvalidPemException {
        this.array = array;
        this.crl = crl;
        signed = crl.first();
        // The first two sequences are the algorithm and the issuer. A CRL without entries omits the third.
        entries = signed.elements().stream()
                .filter(field -> field.tag() == Der.SEQUENCE)
                .skip(2)
                .findFirst()
                .orElse(Der.of(Der.encode(Der.SEQUENCE)));
        header = parseWith();
        LongStream.Builder serials = LongStream.builder();
        LongStream.Builder issuers = LongStream.builder();
        for (int at = entries.content; at < entries.end; ) {
            Der entry = entries.elementAt(at);
            List<Der> fields = entry.elements();
            if (fields.size() < 2 || fields.get(0).value().length == 0) {
                throw new InvalidPemException("the entry at offset " + at + " lacks a serial number or a date");
            }
            serials.add(hashOf(new BigInteger(fields.get(0).value())) | at);
            if (fields.size() > 2 && namesIssuer(fields.get(2))) {
                issuers.add(at);
            }
            at = entry.end;
        }
        index = serials.build().sorted().toArray();
        issuerEntries = issuers.build().toArray();
    }

    private static boolean namesIssuer(Der extensions) throws InvalidPemException {
        for (Der extension : extensions.elements()) {
            if (Arrays.equals(extension.first().encoded(), CERTIFICATE_ISSUER)) {
                return true;
            }
        }
        return false;
    }

    private static long hashOf(BigInteger serial) {
        return (long) serial.hashCode() << Integer.SIZE;
    }

    /** Parses a copy of this CRL that contains only the given entries. */
    private X509CRL parseWith(byte[]... selected) throws InvalidPemException {
        byte[] fields = Der.encode(
                Der.SEQUENCE,
                signed.elements().stream()
                        .map(field ->
                                field.start == entries.start ? Der.encode(Der.SEQUENCE, selected) : field.encoded())
                        .toArray(byte[][]::new));
        byte[] copy = Der.encode(Der.SEQUENCE, fields, Arrays.copyOfRange(array, signed.end, crl.end));
        try {
            return (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(new ByteArrayInputStream(copy));
        } catch (GeneralSecurityException e) {
            throw new InvalidPemException(String.valueOf(e.getMessage()), e);
        }
    }

    X500Principal issuer() {
        return header.getIssuerX500Principal();
    }

    boolean isSignedBy(X509Certificate ca) {
        try {
            Signature signature = Signature.getInstance(header.getSigAlgName());
            if (header.getSigAlgName().equals("RSASSA-PSS")) {
                AlgorithmParameters parameters = AlgorithmParameters.getInstance(header.getSigAlgName());
                parameters.init(header.getSigAlgParams());
                signature.setParameter(parameters.getParameterSpec(PSSParameterSpec.class));
            }
            signature.initVerify(ca.getPublicKey());
            signature.update(array, signed.start, signed.end - signed.start);
            return signature.verify(header.getSignature());
        } catch (GeneralSecurityException | IOException differentKey) {
            return false;
        }
    }

    /**
     * Returns the entry that revokes the certificate, if any.
     *
     * @throws InvalidPemException if the entry with the certificate's serial number is malformed
     */
    Optional<X509CRLEntry> entryFor(X509Certificate certificate) throws InvalidPemException {
        long hash = hashOf(certificate.getSerialNumber());
        // No entry has offset 0, so the search returns an insertion point.
        for (int i = -Arrays.binarySearch(index, hash) - 1;
                i < index.length && index[i] - (int) index[i] == hash;
                i++) {
            int at = (int) index[i];
            byte[] entry = entries.elementAt(at).encoded();
            int issuer = -Arrays.binarySearch(issuerEntries, at) - 2;
            X509CRL excerpt = issuer >= 0
                    ? parseWith(entries.elementAt((int) issuerEntries[issuer]).encoded(), entry)
                    : parseWith(entry);
            X509CRLEntry found = excerpt.getRevokedCertificate(certificate);
            if (found != null) {
                return Optional.of(found);
            }
        }
        return Optional.empty();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RevocationList that
                && Arrays.equals(array, crl.start, crl.end, that.array, that.crl.start, that.crl.end);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(header.getSignature());
    }
}
