package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.util.CertificateNames;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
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
    private static final Interner<RevocationList> SHARED = new Interner<>();

    private final List<RevocationList> lists;

    private RevokedCertificates(List<RevocationList> lists) {
        this.lists = lists;
    }

    /** @param trusted the trusted CAs. If one of them is the issuer of a CRL, the CRL's signature is verified */
    static RevokedCertificates read(byte[] content, List<X509Certificate> trusted) throws InvalidPemException {
        List<RevocationList> lists = new ArrayList<>();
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
        for (RevocationList list : lists) {
            checkSignature(list, trusted);
        }
        return new RevokedCertificates(List.copyOf(lists));
    }

    private static List<RevocationList> parse(byte[] der) throws InvalidPemException {
        try {
            List<RevocationList> lists = new ArrayList<>();
            // A text editor or a download may have appended a newline.
            for (int at = 0; at < der.length && !(at > 0 && Character.isWhitespace(der[at])); ) {
                Der crl = new Der(der, at, der.length);
                lists.add(SHARED.intern(new RevocationList(der, crl)));
                at = crl.end;
            }
            return lists;
        } catch (InvalidPemException e) {
            throw new InvalidPemException("contains a malformed CRL: " + e.getMessage(), e);
        }
    }

    /**
     * Verifies the signature of a CRL that was issued by a trusted CA. CRLs from intermediate CAs cannot be verified,
     * because their certificates are available only during a handshake.
     */
    private static void checkSignature(RevocationList list, List<X509Certificate> trusted) throws InvalidPemException {
        List<X509Certificate> issuers = trusted.stream()
                .filter(ca -> ca.getSubjectX500Principal().equals(list.issuer()))
                .toList();
        if (!issuers.isEmpty() && issuers.stream().noneMatch(list::isSignedBy)) {
            throw new InvalidPemException("contains a CRL from "
                    + CertificateNames.shortened(list.issuer().getName())
                    + " with an invalid signature");
        }
    }

    boolean isEmpty() {
        return lists.isEmpty();
    }

    /** Describes the certificate's revocation, or returns empty if it is not revoked. */
    Optional<String> rejection(X509Certificate certificate) {
        for (RevocationList list : lists) {
            Optional<String> when;
            try {
                when = list.entryFor(certificate)
                        .map(entry -> "at " + entry.getRevocationDate().toInstant());
            } catch (InvalidPemException e) {
                when = Optional.of("in a malformed entry (" + e.problem() + ")");
            }
            if (when.isPresent()) {
                return Optional.of("certificate for " + CertificateNames.describe(certificate) + " was revoked "
                        + when.get() + " by "
                        + CertificateNames.shortened(list.issuer().getName()));
            }
        }
        return Optional.empty();
    }
}
