package dev.rafthttp.cli.tap;

import dev.rafthttp.admin.client.TrustedCa;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.cli.options.Converters;
import dev.rafthttp.cli.options.OptionException;
import dev.rafthttp.cli.options.Section;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Options for connecting to the API of a running sidecar or relay. */
@Section("Connection")
public final class TapSource {
    private static final String NODE = "--node";
    private static final String TIMEOUT = "--timeout";

    @Option(
            names = NODE,
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:2381",
            converter = Converters.ApiAddress.class,
            description = "API address of the sidecar or relay: http(s)://HOST:PORT or unix:/PATH. If unset,"
                    + " RAFTHTTP_LISTEN_NODE overrides the default, with loopback for a wildcard host.")
    private @Nullable URI node;

    @Parameters(
            paramLabel = "URL",
            arity = "0..1",
            converter = Converters.ApiAddress.class,
            description = "API address of the sidecar or relay. Overrides --node.")
    private @Nullable URI argument;

    @Option(
            names = "--node-token-file",
            paramLabel = "FILE",
            description = "Path to the bearer token file, if the API requires authentication.")
    private @Nullable TokenFile token;

    @Option(
            names = "--node-trusted-ca-file",
            paramLabel = "FILE",
            description = "Path to the PEM CA certificate used to verify the HTTPS server."
                    + " Default: the JVM's trust store.")
    private @Nullable TrustedCa trustedCa;

    /** The default allows for a busy machine, on which this JVM needs several seconds for its first request. */
    @Option(
            names = TIMEOUT,
            paramLabel = "DURATION",
            defaultValue = "30s",
            description = "Time to wait for the status.")
    private Duration timeout = Duration.ZERO;

    /**
     * Returns a new client, which the caller must close.
     *
     * @param json whether to request JSON instead of text
     */
    public TapClient connect(boolean json) {
        // Jetty treats 0 ms as no timeout.
        if (timeout.toMillis() == 0) {
            throw OptionException.because(TIMEOUT, timeout.toNanos() + "ns", "it must be at least 1ms");
        }
        return new TapClient(url(), token(), trustedCa(), timeout, json);
    }

    public URI url() {
        return Objects.requireNonNull(argument != null ? argument : node);
    }

    public Optional<TokenFile> token() {
        return Optional.ofNullable(token);
    }

    public Optional<TrustedCa> trustedCa() {
        return Optional.ofNullable(trustedCa);
    }
}
