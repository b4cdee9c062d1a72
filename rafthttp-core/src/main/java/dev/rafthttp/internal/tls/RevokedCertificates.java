package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.util.CertificateNames;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The revocation lists from a PEM or DER file. A certificate is revoked if its serial number appears in a CRL from its
 * issuer. CRLs still apply after their nextUpdate time. Immutable.
 */
final class RevokedCertificates {
    static final RevokedCertificates NONE = new RevokedCertificates(List.of());

    private static final String PEM = "-----BEGIN ";
    private static final String LABEL = "X509 CRL";

    private final List<X509CRL> lists;

    private RevokedCertificates(List<X509CRL> lists) {
        this.lists = lists;
    }

    /** @param trusted the trusted CAs. If one of them is the issuer of a CRL, the CRL's signature is verified */
    static RevokedCertificates read(byte[] content, List<X509Certificate> trusted) throws InvalidPemException {
        List<X509CRL> lists = new ArrayList<>();
        if (new String(content, StandardCharsets.ISO_8859_1).contains(PEM)) {
            for (PemFile.Block block : PemFile.parse(content).labelled(LABEL)) {
                lists.addAll(parse(block.bytes()));
            }
        } else {
            lists.addAll(parse(content));
        }
        if (lists.isEmpty()) {
            throw new InvalidPemException("contains no CRL");
        }
        for (X509CRL list : lists) {
            checkSignature(list, trusted);
        }
        return new RevokedCertificates(List.copyOf(lists));
    }

    private static List<X509CRL> parse(byte[] der) throws InvalidPemException {
        try {
            Collection<? extends CRL> found =
                    CertificateFactory.getInstance("X.509").generateCRLs(new ByteArrayInputStream(der));
            return found.stream().map(X509CRL.class::cast).toList();
        } catch (GeneralSecurityException e) {
            throw new InvalidPemException("contains a malformed CRL: " + e.getMessage(), e);
        }
    }

    /**
     * Verifies the signature of a CRL that was issued by a trusted CA. CRLs from intermediate CAs cannot be verified,
     * because their certificates are available only during a handshake.
     */
    private static void checkSignature(X509CRL list, List<X509Certificate> trusted) throws InvalidPemException {
        List<X509Certificate> issuers = trusted.stream()
                .filter(ca -> ca.getSubjectX500Principal().equals(list.getIssuerX500Principal()))
                .toList();
        if (!issuers.isEmpty() && issuers.stream().noneMatch(ca -> isSigned(list, ca))) {
            throw new InvalidPemException("contains a CRL from "
                    + CertificateNames.shortened(list.getIssuerX500Principal().getName())
                    + " with an invalid signature");
        }
    }

    private static boolean isSigned(X509CRL list, X509Certificate by) {
        try {
            list.verify(by.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    boolean isEmpty() {
        return lists.isEmpty();
    }

    /** Describes the certificate's revocation, or returns empty if it is not revoked. */
    Optional<String> rejection(X509Certificate certificate) {
        for (X509CRL list : lists) {
            X509CRLEntry entry = list.getRevokedCertificate(certificate);
            if (entry != null) {
                return Optional.of("certificate for " + CertificateNames.describe(certificate) + " was revoked at "
                        + entry.getRevocationDate().toInstant() + " by "
                        + CertificateNames.shortened(
                                list.getIssuerX500Principal().getName()));
            }
        }
        return Optional.empty();
    }
}
