package dev.rafthttp.admin.config;

/** The kind of process that serves an API, and the names by which its user knows the settings. */
public enum ApiHost {
    /** A sidecar or relay. */
    PROGRAM(
            "--listen-node",
            "--node-token-file",
            "--node-cert-file and --node-key-file",
            "--node-allow-unauthenticated-clients",
            "--node-allow-plaintext",
            "--max-message-bytes"),

    /** An application that embeds the library. It chooses the version of Jetty, and monitors its JVM itself. */
    APPLICATION(
            "Dashboard.builder()",
            "tokenFile()",
            "certificate() or sslContext()",
            "allowUnauthenticatedClients()",
            "allowPlaintext()",
            "maxMessageBytes()");

    public final String listen;
    public final String tokenFile;
    public final String certificate;
    public final String allowUnauthenticated;
    public final String allowPlaintext;
    public final String maxMessageBytes;

    ApiHost(
            String listen,
            String tokenFile,
            String certificate,
            String allowUnauthenticated,
            String allowPlaintext,
            String maxMessageBytes) {
        this.listen = listen;
        this.tokenFile = tokenFile;
        this.certificate = certificate;
        this.allowUnauthenticated = allowUnauthenticated;
        this.allowPlaintext = allowPlaintext;
        this.maxMessageBytes = maxMessageBytes;
    }
}
