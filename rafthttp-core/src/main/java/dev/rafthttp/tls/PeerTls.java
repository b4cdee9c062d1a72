package dev.rafthttp.tls;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The TLS settings for peer connections; etcd's {@code transport.TLSInfo}. Files are reloaded when they change, and
 * may be as large as a sixteenth of the heap. CRLs are limited to 1/128 of the heap, measured in DER.
 *
 * @param certFile the member's PEM certificate, followed by any intermediate certificates. Its subject alternative
 *     names must include the hosts of the member's peer URLs
 * @param keyFile the unencrypted private key, in PKCS#8, PKCS#1 or SEC1 format
 * @param clientCertificate the certificate for dialing, or empty to use {@code certFile} in both directions
 * @param trustedCaFile the CAs that issue peer certificates, or empty for the JVM's trust store
 * @param clientCertAuth whether to require client certificates. Server certificates are always verified
 * @param allowed restricts the accepted client and server certificates
 * @param crlFile the certificate revocation lists, if any
 * @param binding binds certificates to members. Applies to clients only if {@code clientCertAuth} is set
 * @param minVersion the minimum TLS version. Cipher suites follow the defaults of the JVM and Jetty
 * @param renewal the time within which dialed streams are reopened after the local files or a peer's certificate
 *     change. Must be positive
 */
public record PeerTls(
        Path certFile,
        Path keyFile,
        Optional<ClientCertificate> clientCertificate,
        Optional<Path> trustedCaFile,
        boolean clientCertAuth,
        AllowedPeers allowed,
        Optional<Path> crlFile,
        MemberBinding binding,
        TlsVersion minVersion,
        Duration renewal) {

    /**
     * The default renewal period. It is long enough to spread out reconnects, and far shorter than a certificate's
     * lifetime.
     */
    public static final Duration DEFAULT_RENEWAL = Duration.ofMinutes(1);

    /** The value of {@link #certFile} and {@link #keyFile} for a member without a certificate. */
    public static final Path NO_FILE = Path.of("(none)");

    /**
     * A separate certificate for dialing; etcd's {@code --peer-client-cert-file} and {@code --peer-client-key-file}.
     *
     * @param certFile the PEM certificate, followed by any intermediate certificates. It must satisfy the peers' {@link
     *     MemberBinding}
     * @param keyFile its unencrypted private key
     */
    public record ClientCertificate(Path certFile, Path keyFile) {}

    /**
     * Validates the combination of settings. The files are read by the transport's builder.
     *
     * @throws IllegalArgumentException if {@code clientCertAuth} is set without a trusted CA file, if {@code allowed}
     *     is restricted without {@code clientCertAuth}, if there is a client certificate but no {@code certFile},
     *     or if {@code renewal} is not positive
     */
    public PeerTls {
        if (clientCertAuth && trustedCaFile.isEmpty()) {
            throw new IllegalArgumentException("client certificate authentication requires a trusted CA file;"
                    + " otherwise any certificate from a public CA would be accepted");
        }
        if (!clientCertAuth && !allowed.isAny()) {
            throw new IllegalArgumentException("restricting peers by CN or host name requires client certificate"
                    + " authentication (allowed CNs: " + allowed.commonNames() + ", allowed host names: "
                    + allowed.hostnames() + ")");
        }
        if (clientCertificate.isPresent() && certFile.equals(NO_FILE)) {
            throw new IllegalArgumentException("a separate client certificate requires a server certificate;"
                    + " a member that only dials passes its certificate to PeerTls.of");
        }
        if (renewal.isZero() || renewal.isNegative()) {
            throw new IllegalArgumentException("renewal period must be positive: " + renewal);
        }
    }

    /** Returns settings for server authentication only. Client certificates are not required. */
    public static PeerTls of(Path certFile, Path keyFile) {
        return new PeerTls(
                certFile,
                keyFile,
                Optional.empty(),
                Optional.empty(),
                false,
                AllowedPeers.ANY,
                Optional.empty(),
                MemberBinding.BY_HOST,
                TlsVersion.TLS_1_2,
                DEFAULT_RENEWAL);
    }

    /**
     * Returns client-only settings. The member has no certificate of its own, and verifies the peers that it dials
     * against the given CAs.
     */
    public static PeerTls trustOnly(Path trustedCaFile) {
        return of(NO_FILE, NO_FILE).withTrustedCa(trustedCaFile);
    }

    /**
     * Returns settings for mutual TLS. Each end verifies the other's certificate against the CA and the member binding.
     */
    public static PeerTls mutual(Path certFile, Path keyFile, Path trustedCaFile) {
        return new PeerTls(
                certFile,
                keyFile,
                Optional.empty(),
                Optional.of(trustedCaFile),
                true,
                AllowedPeers.ANY,
                Optional.empty(),
                MemberBinding.BY_HOST,
                TlsVersion.TLS_1_2,
                DEFAULT_RENEWAL);
    }

    /** Returns a copy that verifies peers against the given CAs instead of the JVM's trust store. */
    public PeerTls withTrustedCa(Path file) {
        return new PeerTls(
                certFile,
                keyFile,
                clientCertificate,
                Optional.of(file),
                clientCertAuth,
                allowed,
                crlFile,
                binding,
                minVersion,
                renewal);
    }

    /**
     * Returns a copy that dials with a {@linkplain ClientCertificate separate certificate}.
     *
     * @throws IllegalArgumentException if the member has no server certificate
     */
    public PeerTls withClientCertificate(Path clientCertFile, Path clientKeyFile) {
        Optional<ClientCertificate> client = Optional.of(new ClientCertificate(clientCertFile, clientKeyFile));
        return new PeerTls(
                certFile,
                keyFile,
                client,
                trustedCaFile,
                clientCertAuth,
                allowed,
                crlFile,
                binding,
                minVersion,
                renewal);
    }

    /** Returns whether the member has a certificate; see {@link #NO_FILE}. */
    public boolean hasCertificate() {
        return !certFile.equals(NO_FILE) || !keyFile.equals(NO_FILE);
    }

    /**
     * Returns a copy that accepts only the given peers, as clients and as servers.
     *
     * @throws IllegalArgumentException if client certificates are not required
     */
    public PeerTls withAllowedPeers(AllowedPeers peers) {
        return new PeerTls(
                certFile,
                keyFile,
                clientCertificate,
                trustedCaFile,
                clientCertAuth,
                peers,
                crlFile,
                binding,
                minVersion,
                renewal);
    }

    /**
     * Returns a copy that rejects revoked client and server certificates. The file is reloaded when it changes.
     *
     * @param file one or more CRLs in PEM or DER format
     */
    public PeerTls withCrl(Path file) {
        return new PeerTls(
                certFile,
                keyFile,
                clientCertificate,
                trustedCaFile,
                clientCertAuth,
                allowed,
                Optional.of(file),
                binding,
                minVersion,
                renewal);
    }

    /** Returns a copy with the given member binding. The default is {@link MemberBinding#BY_HOST}. */
    public PeerTls withBinding(MemberBinding names) {
        return new PeerTls(
                certFile,
                keyFile,
                clientCertificate,
                trustedCaFile,
                clientCertAuth,
                allowed,
                crlFile,
                names,
                minVersion,
                renewal);
    }

    /** Returns a copy with the given minimum TLS version. The default is TLS 1.2. */
    public PeerTls withMinVersion(TlsVersion version) {
        return new PeerTls(
                certFile,
                keyFile,
                clientCertificate,
                trustedCaFile,
                clientCertAuth,
                allowed,
                crlFile,
                binding,
                version,
                renewal);
    }

    /**
     * Returns a copy with the given {@link #renewal} period. The default is {@link #DEFAULT_RENEWAL}.
     *
     * @throws IllegalArgumentException if the period is not positive
     */
    public PeerTls withRenewal(Duration period) {
        return new PeerTls(
                certFile,
                keyFile,
                clientCertificate,
                trustedCaFile,
                clientCertAuth,
                allowed,
                crlFile,
                binding,
                minVersion,
                period);
    }

    /**
     * Returns the time allowed for each step of a renewal: detecting changed files, detecting a peer's new certificate,
     * and staggering the two streams.
     */
    public Duration renewalStep() {
        return renewal.dividedBy(8);
    }
}
