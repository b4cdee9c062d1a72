package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.admin.config.ApiRules;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.SidecarAddress;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.internal.tls.TlsFileException;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** HTTP API options shared by the sidecar and the relay. */
@Section("HTTP API")
public class ApiOptions {
    private static final String LISTEN_NODE = "--listen-node";
    private static final String LISTEN_METRICS_URLS = "--listen-metrics-urls";
    private static final String SOCKET_MODE = "--node-socket-mode";
    private static final String TOKEN_FILE = "--node-token-file";
    private static final String ALLOW_UNAUTHENTICATED = "--node-allow-unauthenticated-clients";
    private static final String ALLOW_PLAINTEXT = "--node-allow-plaintext";
    private static final String CERT_FILE = "--node-cert-file";
    private static final String KEY_FILE = "--node-key-file";

    @Option(
            names = LISTEN_NODE,
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:2381",
            converter = Converters.ApiAddress.class,
            description = "URL to listen on for the API and the dashboard: http(s)://HOST:PORT or unix:/PATH. A"
                    + " TCP address requires --node-token-file if it is not loopback, or if the peers use mutual TLS.")
    private @Nullable URI listen;

    @Option(
            names = SOCKET_MODE,
            paramLabel = "MODE",
            description = "Octal permissions of a Unix socket: 0660 admits its group, and 0666 every user who can reach"
                    + " its directory. Default: 0600.")
    private @Nullable String socketMode;

    @Option(
            names = TOKEN_FILE,
            paramLabel = "FILE",
            description = "Path to a file containing the bearer token that API clients must present.")
    private @Nullable TokenFile token;

    @Option(
            names = ALLOW_UNAUTHENTICATED,
            arity = "0..1",
            fallbackValue = "true",
            description = "Serve the API on loopback without a token although the peers use mutual TLS. Every user of"
                    + " the host can then read entries and act as a member.")
    private boolean allowUnauthenticated;

    @Option(
            names = ALLOW_PLAINTEXT,
            arity = "0..1",
            fallbackValue = "true",
            description = "Serve the API over http beyond loopback although the peers use mutual TLS. Use this if"
                    + " something else encrypts that traffic, such as a service mesh.")
    private boolean allowPlaintext;

    @Option(names = CERT_FILE, paramLabel = "FILE", description = "Path to the API server's TLS certificate (PEM).")
    private @Nullable Path certFile;

    @Option(names = KEY_FILE, paramLabel = "FILE", description = "Path to the API server's unencrypted TLS key (PEM).")
    private @Nullable Path keyFile;

    @Option(
            names = LISTEN_METRICS_URLS,
            paramLabel = "URL,...",
            split = ",",
            description = "Additional http URLs that serve only /metrics, /healthz and /readyz, without a token."
                    + " Default: none.")
    private List<URI> metricsUrls = new ArrayList<>();

    /**
     * Validates the options and returns the resulting settings.
     *
     * @param listeners collects the listen URLs
     */
    public final ApiSettings settings(ListenAddresses listeners) {
        URI url = Objects.requireNonNull(listen);
        check(ApiRules::check);
        if (isUnix(url) && !ApiServer.canHoldSocket(Path.of(url.getPath()).resolveSibling(""))) {
            throw OptionException.because(
                    LISTEN_NODE,
                    url,
                    "the socket directory must exist and its path must not exceed " + ApiServer.MAX_UNIX_DIRECTORY_BYTES
                            + " bytes");
        }
        PeerTlsOptions.checkScheme(LISTEN_METRICS_URLS, metricsUrls, "http", "scheme must be http");
        listeners.add(LISTEN_NODE, url);
        metricsUrls.forEach(metrics -> listeners.add(LISTEN_METRICS_URLS, metrics));
        return new ApiSettings(
                ApiHost.PROGRAM,
                url,
                Optional.ofNullable(token),
                tls(url.getScheme().equals("https")),
                Optional.empty(),
                socketMode(url),
                List.copyOf(metricsUrls));
    }

    /** Rejects an API that would disclose what mutual TLS protects, to local users or on the network. */
    public final void checkProtection(Optional<PeerTls> peerTls) {
        if (peerTls.filter(PeerTls::clientCertAuth).isPresent()) {
            check(ApiRules::checkForMutualTls);
        }
    }

    private void check(Consumer<ApiRules> rule) {
        try {
            rule.accept(new ApiRules(
                    ApiHost.PROGRAM,
                    Objects.requireNonNull(listen),
                    token != null,
                    allowUnauthenticated,
                    allowPlaintext));
        } catch (IllegalArgumentException e) {
            throw new OptionException(String.valueOf(e.getMessage()));
        }
    }

    private static boolean isUnix(URI url) {
        return url.getScheme().equals(SidecarAddress.UNIX);
    }

    private int socketMode(URI url) {
        OptionException.requires(SOCKET_MODE, socketMode != null, "a unix " + LISTEN_NODE, isUnix(url));
        if (socketMode == null) {
            return ApiSettings.OWNER_ONLY;
        }
        if (!socketMode.matches("0?[67][0-7]{2}")) {
            throw OptionException.invalid(SOCKET_MODE, socketMode, "an octal mode from 0600 to 0777");
        }
        return Integer.parseInt(socketMode, 8);
    }

    private Optional<PeerTls> tls(boolean isHttps) {
        OptionException.requires(CERT_FILE, certFile != null, KEY_FILE, keyFile != null);
        OptionException.requires(KEY_FILE, keyFile != null, CERT_FILE, certFile != null);
        OptionException.requires(CERT_FILE, certFile != null, "an https " + LISTEN_NODE, isHttps);
        OptionException.requires("an https " + LISTEN_NODE, isHttps, CERT_FILE, certFile != null);
        if (certFile == null || keyFile == null) {
            return Optional.empty();
        }
        PeerTls tls = PeerTls.builder().certificate(certFile, keyFile).build();
        try {
            // This only loads the files. tls() would apply the rules for a peer listener.
            TransportOptions.scratchBuilder().dialTls(tls);
        } catch (TlsFileException e) {
            throw OptionException.rejected(e.file().equals(certFile) ? CERT_FILE : KEY_FILE, e);
        }
        return Optional.of(tls);
    }
}
