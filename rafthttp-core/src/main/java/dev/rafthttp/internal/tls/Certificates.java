package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.util.CertificateNames;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/** Reads the certificates of a PEM file. */
final class Certificates {
    private static final String LABEL = "CERTIFICATE";

    private Certificates() {}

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

    /** Returns the certificates in file order; never empty. */
    static List<X509Certificate> read(PemFile file) throws InvalidPemException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (PemFile.Block block : file.labelled(LABEL)) {
            try {
                CertificateFactory x509 = CertificateFactory.getInstance("X.509");
                certificates.add((X509Certificate) x509.generateCertificate(new ByteArrayInputStream(block.bytes())));
            } catch (CertificateException e) {
                throw new InvalidPemException("contains a malformed certificate: " + e.getMessage(), e);
            }
        }
        if (certificates.isEmpty()) {
            throw new InvalidPemException("contains no certificate");
        }
        return certificates;
    }
}
