package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.AllowedPeers;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** The CAs that are trusted by a client without a certificate of its own, as a file had them at one time. Immutable. */
public final class TrustedCa {
    private final Path file;
    private final List<X509Certificate> certificates;

    private TrustedCa(Path file, List<X509Certificate> certificates) {
        this.file = file;
        this.certificates = certificates;
    }

    /**
     * Reads the CAs' certificates from a file.
     *
     * @param file the certificates in PEM, one or more
     * @throws IOException if the file cannot be read, or holds something else
     */
    public static TrustedCa read(Path file) throws IOException {
        try {
            return new TrustedCa(file, Certificates.read(PemFile.parse(TlsLoader.content(file))));
        } catch (InvalidPemException e) {
            throw new IOException("the file " + e.problem(), e);
        }
    }

    /**
     * Reads the file again.
     *
     * @return empty if it has the same CAs
     * @throws IOException if the file cannot be read, or holds something else
     */
    public Optional<TrustedCa> changed() throws IOException {
        return Optional.of(read(file)).filter(now -> !now.certificates.equals(certificates));
    }

    public Path file() {
        return file;
    }

    /** A context for connections to servers whose certificates come from these CAs. */
    public SSLContext newContext() {
        return PeerTrust.of(certificates, AllowedPeers.ANY, RevokedCertificates.NONE)
                .newContext();
    }

    /** A new context that trusts the JVM's default CAs, and whose handshakes also fail if a check refuses the server. */
    public static SSLContext newJvmContext(CertificateCheck check) {
        return JvmCas.TRUST.expecting(check).newContext();
    }

    /** Loaded at the first use. */
    private static final class JvmCas {
        private static final PeerTrust TRUST = PeerTrust.of(List.of(), AllowedPeers.ANY, RevokedCertificates.NONE);
    }

    @Override
    public String toString() {
        return "the CAs in " + file;
    }
}
