package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.certificate.CertificateNames;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** Reads the certificates of a PEM file. */
final class Certificates {
    private static final String LABEL = "CERTIFICATE";

    /** OpenSSL's label for a certificate that is followed by trust settings. The JDK would ignore those. */
    private static final String TRUSTED_LABEL = "TRUSTED CERTIFICATE";

    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final Interner<X509Certificate> SHARED = new Interner<>();

    private Certificates() {}

    /** Returns whether the extended key usage allows the authentication of a server, or of a client. */
    static boolean allowsAuthentication(X509Certificate certificate, boolean isServer) {
        try {
            List<String> usages = certificate.getExtendedKeyUsage();
            return usages == null
                    || usages.isEmpty()
                    || usages.contains(isServer ? SERVER_AUTH : CLIENT_AUTH)
                    || usages.contains(ANY_USAGE);
        } catch (CertificateParsingException malformedUsageAllowsNothing) {
            return false;
        }
    }

    /** Returns the name of the extended key usage that {@link #allowsAuthentication} looks for. */
    static String usageName(boolean isServer) {
        return isServer ? "serverAuth" : "clientAuth";
    }

    /** Returns an error message for a certificate that has expired or is not yet valid. */
    static String validity(X509Certificate certificate) {
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        Instant begin = certificate.getNotBefore().toInstant();
        return "certificate for " + CertificateNames.describe(certificate)
                + (now.isBefore(begin)
                        ? " is not valid before " + begin
                        : " expired at " + certificate.getNotAfter().toInstant())
                + " (current time: " + now + ")";
    }

    /**
     * Returns the certificates in file order; never empty. Skips damaged blocks as Go does, and certificates that the
     * JDK cannot parse, so that one unusual CA does not invalidate a bundle.
     *
     * @param skipped receives each skipped block and its problem
     */
    static List<X509Certificate> read(PemFile file, BiConsumer<PemFile.Block, String> skipped)
            throws InvalidPemException {
        List<X509Certificate> certificates = new ArrayList<>();
        InvalidPemException failure = new InvalidPemException("contains no certificate");
        List<PemFile.Block> blocks = file.labelled(LABEL);
        for (int i = 0; i < blocks.size(); i++) {
            String position = " (certificate " + (i + 1) + " of " + blocks.size() + ")";
            if (blocks.get(i).label().equals(TRUSTED_LABEL)) {
                throw new InvalidPemException("contains a " + TRUSTED_LABEL + " block" + position
                        + ", whose trust settings are not supported; delete the block if they reject the certificate,"
                        + " or else convert it with \"openssl x509 -in BLOCK.pem\"");
            }
            try {
                certificates.add(SHARED.intern(parse(blocks.get(i))));
            } catch (InvalidPemException e) {
                failure = e;
                skipped.accept(blocks.get(i), e.problem() + position);
            }
        }
        if (certificates.isEmpty()) {
            throw failure;
        }
        return certificates;
    }

    static X509Certificate parse(PemFile.Block block) throws InvalidPemException {
        try {
            CertificateFactory x509 = CertificateFactory.getInstance("X.509");
            ByteArrayInputStream der = new ByteArrayInputStream(block.bytes());
            X509Certificate certificate = (X509Certificate) x509.generateCertificate(der);
            // Trust settings remain in a block whose label was edited, and may reject the certificate.
            if (der.available() > 0) {
                throw new InvalidPemException("contains a certificate that is followed by " + der.available()
                        + " bytes, such as OpenSSL's trust settings");
            }
            return certificate;
        } catch (CertificateException | RuntimeException e) {
            throw new InvalidPemException("contains a malformed certificate: " + e.getMessage(), e);
        }
    }
}
