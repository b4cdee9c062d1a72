package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.cli.options.PeerTlsOptions.ProtocolOptions;
import dev.rafthttp.internal.tls.TlsFile;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsValidationError;
import dev.rafthttp.sidecarclient.protocol.SidecarAddress;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsProtocol;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of an HTTP API: where it listens, and which token it requires. */
public class ApiOptions {
    public static final String LISTEN_NODE = "--listen-node";
    static final String NODE_TOKEN_FILE = "--node-token-file";

    static final String NODE_CERT_FILE = "--node-cert-file";
    static final String NODE_KEY_FILE = "--node-key-file";
    static final String MIN_VERSION = "--node-tls-min-version";
    static final String MAX_VERSION = "--node-tls-max-version";
    static final String CIPHER_SUITES = "--node-cipher-suites";

    private static final String ADDRESS = HttpUrl.EXPECTED_OF_PEER + " or " + SidecarAddress.EXPECTED_UNIX
            + ", in an existing directory whose path has at most " + ApiServer.MAX_UNIX_FOLDER_BYTES;

    @Option(
            names = LISTEN_NODE,
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:2381",
            description =
                    "where the HTTP API listens (default http://127.0.0.1:2381): http(s)://HOST:PORT, which must be on loopback without"
                            + " --node-token-file, or unix:/PATH")
    public String listenNode = "";

    @Option(
            names = NODE_TOKEN_FILE,
            paramLabel = "FILE",
            description = "a file with the bearer token that each request must have (default: no token is required)")
    public @Nullable String tokenFile;

    @Option(
            names = NODE_CERT_FILE,
            paramLabel = "FILE",
            description = "the API's certificate, PEM; the URL of " + LISTEN_NODE + " is https then (default: no TLS)")
    public @Nullable String certFile;

    @Option(
            names = NODE_KEY_FILE,
            paramLabel = "FILE",
            description = "the certificate's private key, PEM, not encrypted")
    public @Nullable String keyFile;

    @Option(
            names = MIN_VERSION,
            paramLabel = "VERSION",
            description = "the API's oldest version of TLS, TLS1.2 or TLS1.3 (default TLS1.2)")
    public @Nullable String minVersion;

    @Option(
            names = MAX_VERSION,
            paramLabel = "VERSION",
            description = "the API's newest version of TLS, TLS1.2 or TLS1.3 (default TLS1.3)")
    public @Nullable String maxVersion;

    @Option(
            names = CIPHER_SUITES,
            paramLabel = "SUITE,…",
            description = "the API's cipher suites of TLS1.2, the preferred one first (default: all that are safe)")
    public @Nullable String cipherSuites;

    /**
     * Reads the address. An address that is wrong, or that everybody could use without a token, is added to the
     * errors.
     */
    public Optional<URI> address(ValidationErrors errors) {
        Optional<URI> url = Values.parse(LISTEN_NODE, listenNode, ApiOptions::parse, ADDRESS, errors);
        if (url.isPresent() && tokenFile == null && !isPrivate(url.get())) {
            errors.add(
                    LISTEN_NODE,
                    listenNode,
                    "a host on loopback, or " + NODE_TOKEN_FILE + ", because otherwise everybody could use the API");
        }
        return url;
    }

    private static URI parse(String text) {
        if (!text.startsWith(SidecarAddress.UNIX + ":")) {
            return HttpUrl.parsePeer(text);
        }
        URI url = SidecarAddress.unix(text);
        if (!ApiServer.takesSocket(Path.of(url.getPath()).resolveSibling(""))) {
            throw new IllegalArgumentException(text);
        }
        return url;
    }

    private static boolean isPrivate(URI url) {
        return SidecarAddress.UNIX.equals(url.getScheme()) || HttpUrl.isLoopback(url);
    }

    /**
     * Reads the certificate and the key, and checks that they fit the address. Adds what is wrong to the errors.
     *
     * @return empty if TLS is not used, or something is wrong
     */
    public Optional<PeerTls> tls(Optional<URI> address, ValidationErrors errors) {
        boolean isHttps = address.filter(url -> "https".equals(url.getScheme())).isPresent();
        if (certFile == null && keyFile == null) {
            refuseWithoutTls(MIN_VERSION, minVersion, errors);
            refuseWithoutTls(MAX_VERSION, maxVersion, errors);
            refuseWithoutTls(CIPHER_SUITES, cipherSuites, errors);
            if (isHttps) {
                errors.add(LISTEN_NODE, listenNode, "http, or else " + NODE_CERT_FILE + " and " + NODE_KEY_FILE);
            }
            return Optional.empty();
        }
        if (address.isPresent() && !isHttps) {
            errors.add(
                    LISTEN_NODE,
                    listenNode,
                    "https, since there is " + (certFile == null ? NODE_KEY_FILE : NODE_CERT_FILE));
        }
        Optional<Path> certificate = file(NODE_CERT_FILE, certFile, TlsFile.CERTIFICATE, NODE_KEY_FILE, errors);
        Optional<Path> key = file(NODE_KEY_FILE, keyFile, TlsFile.KEY, NODE_CERT_FILE, errors);
        TlsProtocol protocol = new ProtocolOptions(MIN_VERSION, MAX_VERSION, CIPHER_SUITES)
                .read(minVersion, maxVersion, cipherSuites, errors);
        if (certificate.isEmpty() || key.isEmpty()) {
            return Optional.empty();
        }
        PeerTls tls = PeerTls.of(certificate.get(), key.get()).speaking(protocol);
        for (TlsValidationError error : TlsMaterial.errorsIn(tls)) {
            errors.add(
                    error.file() == TlsFile.KEY ? NODE_KEY_FILE : NODE_CERT_FILE,
                    error.path().toString(),
                    error.file().expected() + "; but the file " + error.problem());
        }
        return Optional.of(tls);
    }

    private static void refuseWithoutTls(String option, @Nullable String value, ValidationErrors errors) {
        if (value != null) {
            errors.add(option, value, "nothing, or else " + NODE_CERT_FILE);
        }
    }

    private static Optional<Path> file(
            String option, @Nullable String value, TlsFile file, String since, ValidationErrors errors) {
        if (value == null) {
            errors.missing(option, file.expected() + ", since there is " + since);
        }
        return Values.path(option, value, file.expected(), errors);
    }

    /** Reads the token. Empty if no file is given, or if the file has no token, which is added to the errors. */
    public Optional<TokenFile> token(ValidationErrors errors) {
        return Values.token(NODE_TOKEN_FILE, tokenFile, errors);
    }
}
