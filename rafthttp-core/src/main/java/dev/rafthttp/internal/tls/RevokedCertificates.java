package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.certificate.CertificateNames;
import dev.rafthttp.internal.log.LogText;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The revocation lists from a PEM or DER file. A certificate is revoked if its serial number appears in a CRL from its
 * issuer. CRLs still apply after their nextUpdate time. Immutable.
 */
final class RevokedCertificates {
    static final RevokedCertificates NONE = new RevokedCertificates(List.of());

    /**
     * The heap required per byte of DER. During a reload, the JDK's objects, the old list and the new list must fit
     * beside a full memory budget. CrlMemoryIT verifies this with the entries that need the most heap per byte.
     */
    private static final int HEAP_PER_DER_BYTE = 128;

    /** The size limit for a file's CRLs in DER. */
    static final int MAX_DER_BYTES =
            (int) Math.min(1 << 28, Runtime.getRuntime().maxMemory() / HEAP_PER_DER_BYTE);

    /** The size limit for the file, which leaves room for PEM's encoding and for text between the blocks. */
    static final int MAX_FILE_BYTES = 4 * MAX_DER_BYTES;

    private static final Interner<RevocationList> SHARED = new Interner<>();

    private final List<RevocationList> lists;

    /**
     * The revocation dates by serial number. They are a fraction of the size of the JDK's objects.
     *
     * @param indirect the CRL itself, if it has entries for other issuers. The JDK's entry set merges equal entries of
     *     different issuers, so a copy could miss one
     */
    private record RevocationList(
            X500Principal issuer,
            Map<BigInteger, Instant> dates,
            @Nullable X509CRL indirect) {
        static RevocationList of(X509CRL crl) {
            Map<BigInteger, Instant> dates = new HashMap<>();
            for (X509CRLEntry entry :
                    Objects.requireNonNullElse(crl.getRevokedCertificates(), Set.<X509CRLEntry>of())) {
                if (entry.getCertificateIssuer() != null) {
                    return new RevocationList(crl.getIssuerX500Principal(), Map.of(), crl);
                }
                dates.put(entry.getSerialNumber(), entry.getRevocationDate().toInstant());
            }
            return new RevocationList(crl.getIssuerX500Principal(), dates, null);
        }

        @Nullable Instant revocationDate(X509Certificate certificate) {
            if (indirect != null) {
                X509CRLEntry entry = indirect.getRevokedCertificate(certificate);
                return entry == null ? null : entry.getRevocationDate().toInstant();
            }
            return issuer.equals(certificate.getIssuerX500Principal())
                    ? dates.get(certificate.getSerialNumber())
                    : null;
        }
    }

    private RevokedCertificates(List<RevocationList> lists) {
        this.lists = lists;
    }

    /**
     * Parses a file. Synchronized to bound the memory when several transports reload it at once.
     *
     * @param trusted the trusted CAs. If one of them is the issuer of a CRL, the CRL's signature is verified
     */
    static synchronized RevokedCertificates read(byte[] content, List<X509Certificate> trusted)
            throws InvalidPemException {
        CrlFile file = new CrlFile(content);
        List<CrlFile.Block> blocks = file.blocks();
        int bytes = blocks.stream().mapToInt(block -> block.der().length).sum();
        if (bytes > MAX_DER_BYTES) {
            throw tooLarge(bytes);
        }
        List<RevocationList> lists = new ArrayList<>();
        for (CrlFile.Block block : blocks) {
            try {
                for (X509CRL crl : parse(block.der())) {
                    checkSignature(crl, trusted);
                    lists.add(SHARED.intern(RevocationList.of(crl)));
                }
            } catch (InvalidPemException e) {
                throw file.located(e, block.offset());
            }
        }
        if (lists.isEmpty()) {
            throw new InvalidPemException("contains no CRL");
        }
        return new RevokedCertificates(List.copyOf(lists));
    }

    /** Returns the error for CRLs that exceed a size limit. It names a heap size that is sufficient. */
    static InvalidPemException tooLarge(long bytes) {
        // Depending on the garbage collector, up to a ninth of -Xmx does not count as usable heap.
        long heapMib = (bytes * HEAP_PER_DER_BYTE / 7 * 8 >> 20) + 1;
        return new InvalidPemException("contains more than " + LogText.size(MAX_DER_BYTES) + " of CRLs, 1/"
                + HEAP_PER_DER_BYTE + " of the heap (loading " + LogText.size(bytes) + " needs a heap of " + heapMib
                + " MiB: set -Xmx" + heapMib + "m)");
    }

    private static List<X509CRL> parse(byte[] der) throws InvalidPemException {
        try {
            List<X509CRL> crls = new ArrayList<>();
            int end = 0;
            // Unlike generateCRL, this method does not retain its result in the JDK's cache.
            for (CRL each : CertificateFactory.getInstance("X.509").generateCRLs(new ByteArrayInputStream(der))) {
                X509CRL crl = (X509CRL) each;
                crls.add(crl);
                end += crl.getEncoded().length;
            }
            // The JDK ignores trailing data, which could be a damaged CRL.
            if (!new String(der, end, der.length - end, StandardCharsets.ISO_8859_1).isBlank()) {
                throw new CRLException("unexpected data at offset " + end);
            }
            if (crls.isEmpty()) {
                throw new CRLException("the block is empty");
            }
            return crls;
        } catch (GeneralSecurityException | RuntimeException e) {
            throw new InvalidPemException("contains a malformed CRL: " + e.getMessage(), e);
        }
    }

    /**
     * Verifies the signature of a CRL that was issued by a trusted CA. CRLs from intermediate CAs cannot be verified,
     * because their certificates are available only during a handshake.
     */
    private static void checkSignature(X509CRL crl, List<X509Certificate> trusted) throws InvalidPemException {
        List<X509Certificate> issuers = trusted.stream()
                .filter(ca -> ca.getSubjectX500Principal().equals(crl.getIssuerX500Principal()))
                .toList();
        if (!issuers.isEmpty() && issuers.stream().noneMatch(ca -> isSigned(crl, ca))) {
            throw new InvalidPemException("contains a CRL from "
                    + CertificateNames.shortened(crl.getIssuerX500Principal().getName())
                    + " with an invalid signature");
        }
    }

    private static boolean isSigned(X509CRL crl, X509Certificate ca) {
        try {
            crl.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException differentKey) {
            return false;
        }
    }

    boolean isEmpty() {
        return lists.isEmpty();
    }

    /** Describes the certificate's revocation, or returns empty if it is not revoked. */
    Optional<String> rejection(X509Certificate certificate) {
        for (RevocationList list : lists) {
            Instant date = list.revocationDate(certificate);
            if (date != null) {
                return Optional.of("certificate for " + CertificateNames.describe(certificate) + " was revoked at "
                        + date + " by "
                        + CertificateNames.shortened(list.issuer().getName()));
            }
        }
        return Optional.empty();
    }
}
