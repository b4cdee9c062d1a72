package dev.rafthttp.internal.tls;

/** What a file is for. */
public enum TlsFile {
    /** This member's certificate, followed by those of intermediate CAs. */
    CERTIFICATE(
            "certificate file", "a PEM file with this member's certificate, and after it those of intermediate CAs"),
    /** The private key of that certificate. */
    KEY("key file", "a PEM file with the certificate's private key, not encrypted"),
    /** The certificates of the CAs that may issue the peers' certificates. */
    TRUSTED_CA("trusted CA file", "a PEM file with the certificates of the CAs that issue the peers' certificates"),
    /** The lists of certificates that these CAs have revoked. */
    CRL(
            "CRL file",
            "a PEM or DER file with certificate revocation lists of the CAs that issue the peers' certificates");

    private final String label;
    private final String expected;

    TlsFile(String label, String expected) {
        this.label = label;
        this.expected = expected;
    }

    /** The name of the file in messages. */
    public String label() {
        return label;
    }

    /** What the file must hold, for messages. */
    public String expected() {
        return expected;
    }
}
