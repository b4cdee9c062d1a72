package dev.rafthttp.internal.tls;

/** The role of a TLS file. */
public enum TlsFile {
    /** This member's certificate, followed by those of intermediate CAs. */
    CERTIFICATE("certificate file", "a PEM file with this member's certificate, followed by any intermediate CAs"),
    /** The private key for this member's certificate. */
    KEY("key file", "a PEM file with the certificate's unencrypted private key"),
    /** The separate certificate for dialing, followed by those of intermediate CAs. */
    CLIENT_CERTIFICATE(
            "client certificate file",
            "a PEM file with this member's client certificate, followed by any intermediate CAs"),
    /** The private key for the client certificate. */
    CLIENT_KEY("client key file", "a PEM file with the client certificate's unencrypted private key"),
    /** The certificates of the CAs that may issue the peers' certificates. */
    TRUSTED_CA("trusted CA file", "a PEM file with the CA certificates used to verify peers"),
    /** The revocation lists issued by the trusted CAs. */
    CRL("CRL file", "a PEM or DER file with certificate revocation lists issued by the peers' CAs");

    private final String label;
    private final String expected;

    TlsFile(String label, String expected) {
        this.label = label;
        this.expected = expected;
    }

    /** Returns the label that identifies this file in error messages. */
    public String label() {
        return label;
    }

    /** Returns a description of the file's expected content, for use in error messages. */
    public String expected() {
        return expected;
    }
}
