package dev.rafthttp;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * The state of a member's own {@linkplain dev.rafthttp.tls.PeerTls TLS files}. Immutable.
 *
 * <p>Only rafthttp creates this record and the nested ones. Their constructors are not API, because a release may add
 * components.
 *
 * @param expiry for each certificate file in use, the earliest expiry among the certificate and its issuers, including
 *     the trusted CA. Other CAs in the trusted CA file do not count
 * @param problems the current problems, each of which is also logged once
 */
public record TlsStatus(Map<Path, Instant> expiry, List<Problem> problems) {
    /** The status of a member without TLS files. */
    public static final TlsStatus NONE = new TlsStatus(Map.of(), List.of());

    /** Copies the collections. */
    public TlsStatus {
        expiry = Map.copyOf(expiry);
        problems = List.copyOf(problems);
    }

    /**
     * A problem with a TLS file.
     *
     * @param kind the kind of problem
     * @param file the file to correct
     * @param message a sentence that names the file, the cause and the remedy
     */
    public record Problem(Kind kind, Path file, String message) {}

    /** The kinds of problems. */
    public enum Kind {
        /** A certificate or one of its issuers has expired. Open connections continue, but new ones fail. */
        CERTIFICATE_EXPIRED,
        /** A certificate or one of its issuers is revoked, is not yet valid, or lacks an extended key usage. */
        CERTIFICATE_UNUSABLE,
        /** Peers with this member's settings would reject a certificate because of its issuer or its names. */
        CERTIFICATE_UNTRUSTED,
        /** A certificate or one of its issuers is in the last quarter of its lifetime, and expires within 30 days. */
        CERTIFICATE_EXPIRING,
        /** A changed file cannot be loaded, so its previous version stays in use. */
        TLS_RELOAD_FAILED
    }
}
