package dev.rafthttp.tls;

import static java.util.Objects.requireNonNull;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for peer connections; etcd's {@code transport.TLSInfo}. Immutable.
 *
 * <pre>{@code
 * PeerTls tls = PeerTls.builder()
 *         .certificate(Path.of("member.pem"), Path.of("member.key"))
 *         .trustedCa(Path.of("ca.pem"))
 *         .crl(Path.of("revoked.pem"))
 *         .build();
 * }</pre>
 *
 * <p>Server certificates are always verified. A listener needs a trusted CA file, and then requires client certificates,
 * unless you call {@link Builder#allowUnauthenticatedClients}.
 *
 * <p>Files are reloaded when they change, and may be as large as a sixteenth of the heap. CRLs are limited to 1/128 of
 * the heap, measured in DER.
 */
public final class PeerTls {
    /**
     * The default renewal period. It is long enough to spread out reconnects, and far shorter than a certificate's
     * lifetime.
     */
    public static final Duration DEFAULT_RENEWAL = Duration.ofMinutes(1);

    private final Optional<CertificateFiles> certificate;
    private final Optional<CertificateFiles> clientCertificate;
    private final Optional<Path> trustedCaFile;
    private final boolean allowsUnauthenticatedClients;
    private final AllowedPeers allowedPeers;
    private final Optional<Path> crlFile;
    private final MemberBinding binding;
    private final TlsVersion minVersion;
    private final Duration renewal;

    /**
     * The files of a certificate and its key.
     *
     * @param certFile the PEM certificate, followed by any intermediate certificates
     * @param keyFile the unencrypted private key, in PKCS#8, PKCS#1 or SEC1 format
     */
    public record CertificateFiles(Path certFile, Path keyFile) {
        /** Rejects a null path. */
        public CertificateFiles {
            requireNonNull(certFile, "certFile");
            requireNonNull(keyFile, "keyFile");
        }
    }

    private PeerTls(Builder builder) {
        certificate = Optional.ofNullable(builder.certificate);
        clientCertificate = Optional.ofNullable(builder.clientCertificate);
        trustedCaFile = Optional.ofNullable(builder.trustedCaFile);
        allowsUnauthenticatedClients = builder.allowsUnauthenticatedClients;
        allowedPeers = builder.allowedPeers;
        crlFile = Optional.ofNullable(builder.crlFile);
        binding = builder.binding;
        minVersion = builder.minVersion;
        renewal = builder.renewal;
    }

    /** Returns a builder without a certificate, which trusts the JVM's trust store. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns settings for mutual TLS. Each end verifies the other's certificate against the CA and the member binding.
     */
    public static PeerTls mutual(Path certFile, Path keyFile, Path trustedCaFile) {
        return builder().certificate(certFile, keyFile).trustedCa(trustedCaFile).build();
    }

    /**
     * Returns settings for dialing only. The member has no certificate of its own, and verifies the peers that it dials
     * against the given CAs.
     */
    public static PeerTls trustOnly(Path trustedCaFile) {
        return builder().trustedCa(trustedCaFile).build();
    }

    /** Returns a builder that starts with these settings. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Returns the member's certificate, or empty if the member only dials and has none. */
    public Optional<CertificateFiles> certificate() {
        return certificate;
    }

    /** Returns the certificate for dialing, or empty if {@link #certificate} is used in both directions. */
    public Optional<CertificateFiles> clientCertificate() {
        return clientCertificate;
    }

    /** Returns the file of trusted CAs, or empty for the JVM's trust store. */
    public Optional<Path> trustedCaFile() {
        return trustedCaFile;
    }

    /**
     * Returns whether a listener requires client certificates. It never does without a trusted CA file, because any
     * certificate from a public CA would then be accepted.
     */
    public boolean clientCertAuth() {
        return certificate.isPresent() && trustedCaFile.isPresent() && !allowsUnauthenticatedClients;
    }

    /** Returns whether {@link Builder#allowUnauthenticatedClients} was called. */
    public boolean allowsUnauthenticatedClients() {
        return allowsUnauthenticatedClients;
    }

    /** Returns the restriction on client and server certificates. */
    public AllowedPeers allowedPeers() {
        return allowedPeers;
    }

    /** Returns the file of certificate revocation lists, if any. */
    public Optional<Path> crlFile() {
        return crlFile;
    }

    /** Returns the binding of certificates to members. */
    public MemberBinding binding() {
        return binding;
    }

    /** Returns the minimum TLS version. */
    public TlsVersion minVersion() {
        return minVersion;
    }

    /**
     * Returns the time allowed for each step of a renewal: detecting changed files, detecting a peer's new certificate,
     * and staggering the two streams.
     */
    public Duration renewalStep() {
        return renewal.dividedBy(8);
    }

    private List<Object> settings() {
        return List.of(
                certificate,
                clientCertificate,
                trustedCaFile,
                allowsUnauthenticatedClients,
                allowedPeers,
                crlFile,
                binding,
                minVersion,
                renewal);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PeerTls tls && settings().equals(tls.settings());
    }

    @Override
    public int hashCode() {
        return settings().hashCode();
    }

    @Override
    public String toString() {
        return "PeerTls" + settings();
    }

    /** Collects the settings. The transport's builder reads the files. Not thread-safe. */
    public static final class Builder {
        private @Nullable CertificateFiles certificate;
        private @Nullable CertificateFiles clientCertificate;
        private @Nullable Path trustedCaFile;
        private boolean allowsUnauthenticatedClients;
        private AllowedPeers allowedPeers = AllowedPeers.ANY;
        private @Nullable Path crlFile;
        private MemberBinding binding = MemberBinding.BY_HOST;
        private TlsVersion minVersion = TlsVersion.TLS_1_2;
        private Duration renewal = DEFAULT_RENEWAL;

        private Builder() {}

        private Builder(PeerTls tls) {
            certificate = tls.certificate.orElse(null);
            clientCertificate = tls.clientCertificate.orElse(null);
            trustedCaFile = tls.trustedCaFile.orElse(null);
            allowsUnauthenticatedClients = tls.allowsUnauthenticatedClients;
            allowedPeers = tls.allowedPeers;
            crlFile = tls.crlFile.orElse(null);
            binding = tls.binding;
            minVersion = tls.minVersion;
            renewal = tls.renewal;
        }

        /**
         * Sets the member's {@linkplain CertificateFiles certificate}, which a listener requires; etcd's {@code
         * --peer-cert-file} and {@code --peer-key-file}. Its subject alternative names must include the hosts of the
         * member's peer URLs.
         */
        public Builder certificate(Path certFile, Path keyFile) {
            certificate = new CertificateFiles(certFile, keyFile);
            return this;
        }

        /**
         * Sets a separate {@linkplain CertificateFiles certificate} for dialing; etcd's {@code --peer-client-cert-file}
         * and {@code --peer-client-key-file}. It must satisfy the peers' {@link MemberBinding}.
         */
        public Builder clientCertificate(Path certFile, Path keyFile) {
            clientCertificate = new CertificateFiles(certFile, keyFile);
            return this;
        }

        /**
         * Verifies peers against the CAs in a PEM file instead of the JVM's trust store; etcd's {@code
         * --peer-trusted-ca-file}. A listener then requires client certificates from these CAs.
         */
        public Builder trustedCa(Path file) {
            trustedCaFile = requireNonNull(file, "file");
            return this;
        }

        /**
         * Accepts clients without a certificate. <b>Anyone who can reach the port can then act as a member.</b> A
         * listener without a {@linkplain #trustedCa trusted CA file} requires this. With one, the file verifies only
         * the peers that this member dials. etcd has no such setting.
         */
        public Builder allowUnauthenticatedClients() {
            allowsUnauthenticatedClients = true;
            return this;
        }

        /** Accepts only the given peers, as clients and as servers. Defaults to {@link AllowedPeers#ANY}. */
        public Builder allowedPeers(AllowedPeers peers) {
            allowedPeers = requireNonNull(peers, "peers");
            return this;
        }

        /**
         * Rejects revoked client and server certificates; etcd's {@code --peer-crl-file}.
         *
         * @param file one or more CRLs in PEM or DER format
         */
        public Builder crl(Path file) {
            crlFile = requireNonNull(file, "file");
            return this;
        }

        /**
         * Sets how certificates are bound to members. The binding applies to clients only if they must present a
         * certificate. Defaults to {@link MemberBinding#BY_HOST}.
         */
        public Builder binding(MemberBinding names) {
            binding = requireNonNull(names, "names");
            return this;
        }

        /** Sets the minimum TLS version. Defaults to TLS 1.2. Cipher suites follow the defaults of the JVM and Jetty. */
        public Builder minVersion(TlsVersion version) {
            minVersion = requireNonNull(version, "version");
            return this;
        }

        /**
         * Sets the time within which dialed streams are reopened after the local files or a peer's certificate change.
         * Defaults to {@link #DEFAULT_RENEWAL}.
         *
         * @throws IllegalArgumentException if the period is not positive
         */
        public Builder renewal(Duration period) {
            if (period.isZero() || period.isNegative()) {
                throw new IllegalArgumentException("renewal period must be positive: " + period);
            }
            renewal = period;
            return this;
        }

        /**
         * Returns the settings.
         *
         * @throws IllegalArgumentException if peers are restricted although clients are not authenticated, or if there
         *     is a separate client certificate but no {@link #certificate}
         */
        public PeerTls build() {
            PeerTls tls = new PeerTls(this);
            if (!tls.clientCertAuth() && !allowedPeers.isAny()) {
                throw new IllegalArgumentException("restricting peers by CN or host name requires client certificate"
                        + " authentication (allowed CNs: " + allowedPeers.commonNames() + ", allowed host names: "
                        + allowedPeers.hostnames() + "); set a certificate and a trusted CA file, and do not allow"
                        + " unauthenticated clients");
            }
            if (clientCertificate != null && certificate == null) {
                throw new IllegalArgumentException("a separate client certificate requires a server certificate;"
                        + " a member that only dials passes its certificate to certificate()");
            }
            return tls;
        }
    }
}
