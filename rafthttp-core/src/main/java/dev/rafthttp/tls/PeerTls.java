package dev.rafthttp.tls;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * How one member uses TLS with its peers: its PEM files, and which peers it trusts; etcd's {@code transport.TLSInfo}.
 * The member shows the same certificate whether it dials or is dialled. The files are read again when they change.
 *
 * @param certFile this member's certificate, followed by those of intermediate CAs. Its subject alternative names must
 *     include the hosts and IP addresses in this member's peer URLs
 * @param keyFile the certificate's private key, PKCS#8, PKCS#1 or SEC1, not encrypted
 * @param trustedCaFile the CAs that may issue the peers' certificates; empty: those that the JVM trusts by default
 * @param clientCertAuth whether peers that dial must have a certificate of the trusted CA. Peers that are dialled
 *     always must
 * @param allowed which certificates of the trusted CA peers may have, whether they dial or are dialled
 * @param crlFile the lists of certificates that the CAs have revoked; empty: none is revoked
 * @param binding which members a certificate may speak for. Peers that dial are checked only if they must have a
 *     certificate
 * @param minVersion the oldest version of TLS to accept. Cipher suites are those that the JVM and Jetty consider safe
 * @param renewal within which time after a change of the files, or of a peer's certificate, this member opens the
 *     streams again that it has dialled; more than 0
 */
public record PeerTls(
        Path certFile,
        Path keyFile,
        Optional<Path> trustedCaFile,
        boolean clientCertAuth,
        AllowedPeers allowed,
        Optional<Path> crlFile,
        MemberBinding binding,
        TlsVersion minVersion,
        Duration renewal) {

    /** Long enough that many members do not open all their streams at once, and short beside any certificate's life. */
    public static final Duration DEFAULT_RENEWAL = Duration.ofMinutes(1);

    /** Stands for both {@link #certFile} and {@link #keyFile} of a member that has no certificate, and uses TLS only to dial. */
    public static final Path NO_FILE = Path.of("(none)");

    /**
     * Checks that the values fit together. The files are checked when the transport is built.
     *
     * @throws IllegalArgumentException if peers that dial must have a certificate, but there is no trusted CA file; or
     *     if only some certificates are allowed, but peers that dial need none; or if the time to renew streams is
     *     not positive
     */
    public PeerTls {
        if (clientCertAuth && trustedCaFile.isEmpty()) {
            throw new IllegalArgumentException("peers must show a certificate, but there is no trusted CA file: any"
                    + " certificate of a public CA would be accepted");
        }
        if (!clientCertAuth && !allowed.isAny()) {
            throw new IllegalArgumentException("only some certificates are allowed, by CN " + allowed.commonNames()
                    + " or host name " + allowed.hostnames() + ", but peers that dial need no certificate");
        }
        if (renewal.isZero() || renewal.isNegative()) {
            throw new IllegalArgumentException("the time to renew streams is " + renewal + ": expected more than 0");
        }
    }

    /** This member shows its certificate, which peers verify. Peers that dial need no certificate. */
    public static PeerTls of(Path certFile, Path keyFile) {
        return new PeerTls(
                certFile,
                keyFile,
                Optional.empty(),
                false,
                AllowedPeers.ANY,
                Optional.empty(),
                MemberBinding.BY_HOST,
                TlsVersion.TLS_1_2,
                DEFAULT_RENEWAL);
    }

    /** This member has no certificate, and verifies the peers that it dials by these CAs. Only for dialling: its listener is plain. */
    public static PeerTls trustOnly(Path trustedCaFile) {
        return of(NO_FILE, NO_FILE).withTrustedCa(trustedCaFile);
    }

    /**
     * Both ends of every connection have a certificate of one CA. Each end checks that the other's comes from that CA
     * and belongs to the right member.
     */
    public static PeerTls mutual(Path certFile, Path keyFile, Path trustedCaFile) {
        return new PeerTls(
                certFile,
                keyFile,
                Optional.of(trustedCaFile),
                true,
                AllowedPeers.ANY,
                Optional.empty(),
                MemberBinding.BY_HOST,
                TlsVersion.TLS_1_2,
                DEFAULT_RENEWAL);
    }

    /** A copy that verifies peers against these CAs instead of the JVM's trust store. */
    public PeerTls withTrustedCa(Path file) {
        return new PeerTls(
                certFile, keyFile, Optional.of(file), clientCertAuth, allowed, crlFile, binding, minVersion, renewal);
    }

    /** Whether this member has a certificate to show; see {@link #NO_FILE}. */
    public boolean hasCertificate() {
        return !certFile.equals(NO_FILE) || !keyFile.equals(NO_FILE);
    }

    /**
     * A copy that allows only these peers, whether they dial or are dialled.
     *
     * @throws IllegalArgumentException if peers that dial need no certificate
     */
    public PeerTls withAllowedPeers(AllowedPeers peers) {
        return new PeerTls(
                certFile, keyFile, trustedCaFile, clientCertAuth, peers, crlFile, binding, minVersion, renewal);
    }

    /**
     * A copy that refuses the certificates that a file lists as revoked, whether the peer dials or is dialled. The file
     * is read again when it changes.
     *
     * @param file CRLs, one or more, in PEM or DER; at most 1 MiB
     */
    public PeerTls withCrl(Path file) {
        return new PeerTls(
                certFile,
                keyFile,
                trustedCaFile,
                clientCertAuth,
                allowed,
                Optional.of(file),
                binding,
                minVersion,
                renewal);
    }

    /**
     * A copy that binds certificates to members by these names. Without this call, a member's certificate must name the
     * host in one of its URLs: {@link MemberBinding#BY_HOST}.
     */
    public PeerTls withBinding(MemberBinding names) {
        return new PeerTls(
                certFile, keyFile, trustedCaFile, clientCertAuth, allowed, crlFile, names, minVersion, renewal);
    }

    /** A copy that accepts no older version of TLS. Default TLS 1.2. */
    public PeerTls withMinVersion(TlsVersion version) {
        return new PeerTls(
                certFile, keyFile, trustedCaFile, clientCertAuth, allowed, crlFile, binding, version, renewal);
    }

    /**
     * A copy with another time within which streams get new certificates. Default {@link #DEFAULT_RENEWAL}.
     *
     * @throws IllegalArgumentException if it is not positive
     */
    public PeerTls withRenewal(Duration time) {
        return new PeerTls(
                certFile, keyFile, trustedCaFile, clientCertAuth, allowed, crlFile, binding, minVersion, time);
    }

    /**
     * How long one step of a renewal may take: to notice changed files, to notice a peer's changed certificate, and to
     * wait for the turn of one of two streams.
     */
    public Duration renewalStep() {
        return renewal.dividedBy(8);
    }
}
