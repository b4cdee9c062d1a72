package dev.rafthttp.cli.options;

import dev.rafthttp.Checksums;
import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.admin.config.PeerTimeout;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.zstd.ZstdCompression;
import java.net.URI;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that fit the transport to the network between the members: a forward proxy, compression, checksums, and every timeout. */
public final class NetworkOptions {
    public static final String PROXY_URL = "--peer-proxy-url";
    public static final String COMPRESSION = "--peer-compression";
    public static final String CHECKSUMS = "--peer-checksums";

    private static final String UNREACHABLE = "--peer-unreachable-timeout";
    private static final String PROXIED_STREAM_AGE = "--peer-proxied-stream-age";
    private static final String SNAPSHOT = "--peer-snapshot-timeout";

    @Option(
            names = PROXY_URL,
            paramLabel = "URL",
            description =
                    "a forward proxy, http://HOST:PORT, through which peers are reached with CONNECT (default: none; HTTP_PROXY and HTTPS_PROXY are ignored)")
    public @Nullable String proxyUrl;

    @Option(
            names = COMPRESSION,
            paramLabel = "zstd|none",
            description =
                    "compress streams and snapshots between sidecars or relays that both have this option; sizes then tell of contents, also under TLS (default none)")
    public @Nullable String compression;

    @Option(
            names = CHECKSUMS,
            paramLabel = "auto|on|off",
            description =
                    "when to ask for checksums between sidecars or relays; they are used if either end asks; auto: without TLS (default auto)")
    public @Nullable String checksums;

    @Option(
            names = UNREACHABLE,
            paramLabel = "TIME",
            description =
                    "the silence after which a peer is reported as unreachable, while its streams stay open; three round trips are added (default 1500ms)")
    public @Nullable String unreachable;

    @Option(
            names = PROXIED_STREAM_AGE,
            paramLabel = "TIME",
            description = "a push stream that passes an HTTP proxy is renewed before this age (default 25s)")
    public @Nullable String proxiedStreamAge;

    @Option(
            names = SNAPSHOT,
            paramLabel = "TIME",
            description = "how long a snapshot that is being sent may make no progress (default 30s)")
    public @Nullable String snapshot;

    /** @param text null if the option is not given */
    private record Given(String option, @Nullable String text) {}

    /** Reads the forward proxy; a wrong one is added to the errors. */
    public Optional<URI> forwardProxy(ValidationErrors errors) {
        return Values.url(PROXY_URL, proxyUrl, errors);
    }

    /** Reads checksums and compression, and loads native code if that is asked for. Adds what is wrong to the errors. */
    public PeerEncoding encoding(ValidationErrors errors) {
        return new PeerEncoding(
                Values.parse(CHECKSUMS, checksums, NetworkOptions::checksums, "auto, on or off", errors)
                        .orElse(Checksums.AUTO),
                compression(errors));
    }

    private static Checksums checksums(String text) {
        return switch (text) {
            case "auto" -> Checksums.AUTO;
            case "on" -> Checksums.ON;
            case "off" -> Checksums.OFF;
            default -> throw new IllegalArgumentException(text);
        };
    }

    private Optional<Compression> compression(ValidationErrors errors) {
        if ("zstd".equals(compression)) {
            try {
                return Optional.of(new ZstdCompression());
            } catch (IllegalStateException e) {
                errors.add(
                        COMPRESSION,
                        "zstd",
                        "none",
                        String.valueOf(e.getMessage()).replace('\n', ' '));
            }
        } else if (compression != null && !compression.equals("none")) {
            errors.add(COMPRESSION, compression, "zstd or none");
        }
        return Optional.empty();
    }

    /** Reads the timeouts that are given, and checks them against each other. Adds what is wrong to the errors. */
    public Map<PeerTimeout, Duration> timeouts(ValidationErrors errors) {
        Map<PeerTimeout, Duration> values = new EnumMap<>(PeerTimeout.class);
        for (PeerTimeout timeout : PeerTimeout.values()) {
            Given given = given(timeout);
            Values.duration(given.option, given.text, errors).ifPresent(value -> values.put(timeout, value));
        }
        return values;
    }

    private Given given(PeerTimeout timeout) {
        return switch (timeout) {
            case UNREACHABLE -> new Given(UNREACHABLE, unreachable);
            case PROXIED_STREAM_AGE -> new Given(PROXIED_STREAM_AGE, proxiedStreamAge);
            case SNAPSHOT -> new Given(SNAPSHOT, snapshot);
        };
    }
}
