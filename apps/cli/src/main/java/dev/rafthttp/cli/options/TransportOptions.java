package dev.rafthttp.cli.options;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.zstd.ZstdCompression;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that map to transport builder settings. The builder provides the validation and the defaults. */
@Section("Transport")
public final class TransportOptions {
    public static final String PROXY_URL = "--peer-proxy-url";
    public static final String COMPRESSION = "--peer-compression";
    public static final String CHECKSUMS = "--peer-checksums";
    public static final String SNAPSHOT_RATE = "--snapshot-rate";

    private static final String UNREACHABLE_TIMEOUT = "--peer-unreachable-timeout";
    private static final String PROXIED_STREAM_AGE = "--peer-proxied-stream-age";
    private static final String SNAPSHOT_TIMEOUT = "--peer-snapshot-timeout";
    private static final String MAX_MESSAGE_BYTES = "--max-message-bytes";

    private static final String SHUTDOWN_GRACE = "--shutdown-grace";

    /** The values of {@code --peer-compression}. */
    public enum Codec {
        NONE,
        ZSTD
    }

    @Option(
            names = COMPRESSION,
            paramLabel = "CODEC",
            defaultValue = "none",
            description = "Compression for streams and snapshots: none or zstd. Both peers must enable it."
                    + " Compressed sizes can leak information, even with TLS.")
    public Codec compression = Codec.NONE;

    @Option(
            names = CHECKSUMS,
            paramLabel = "WHEN",
            defaultValue = "auto",
            description = "When to request checksums: on, off, or auto (only without TLS). Checksums are used if"
                    + " either end requests them. If set to on, traffic without checksums is rejected.")
    public Checksums checksums = Checksums.AUTO;

    @Option(
            names = PROXY_URL,
            paramLabel = "URL",
            converter = Converters.AnyUrl.class,
            description = "HTTP CONNECT proxy for peer connections, as"
                    + " http://[USER:PASSWORD@]HOST:PORT. HTTP_PROXY and HTTPS_PROXY are ignored.")
    private @Nullable URI proxy;

    @Option(
            names = PROXIED_STREAM_AGE,
            paramLabel = "DURATION",
            description = "Maximum lifetime of a stream that passes through an HTTP proxy."
                    + " Set it below the proxy's request timeout."
                    + " Default: 25s.")
    private @Nullable Duration proxiedStreamAge;

    @Option(
            names = UNREACHABLE_TIMEOUT,
            paramLabel = "DURATION",
            description = "Time without traffic after which a peer is reported as unreachable. Raising it also"
                    + " extends the dial and stream idle timeouts. Default: 1.5s.")
    private @Nullable Duration unreachableTimeout;

    @Option(
            names = SNAPSHOT_TIMEOUT,
            paramLabel = "DURATION",
            description = "Time without progress after which a snapshot transfer fails. Default: 30s.")
    private @Nullable Duration snapshotTimeout;

    @Option(
            names = SNAPSHOT_RATE,
            paramLabel = "SIZE",
            converter = Converters.Size.class,
            description = "Combined rate limit for outgoing snapshots, in bytes per second (minimum: 32KiB). Default:"
                    + " 0 (unlimited). A relay also needs --local.")
    public @Nullable Long snapshotRate;

    @Option(
            names = MAX_MESSAGE_BYTES,
            paramLabel = "SIZE",
            converter = Converters.Size.class,
            description = "Maximum message size. Must not exceed the default."
                    + " Default: 1/8 of the heap, capped at 512MiB.")
    private @Nullable Long maxMessageBytes;

    @Option(
            names = SHUTDOWN_GRACE,
            paramLabel = "DURATION",
            defaultValue = "5s",
            description = "Time to wait for in-flight messages and requests during shutdown.")
    private Duration grace = Duration.ZERO;

    /**
     * Returns the validated settings. The forward proxy is not included, because a relay uses it for only some of its
     * transports.
     */
    public TransportSettings settings() {
        JettyRaftTransport.Builder scratch = scratchBuilder();
        applyTo(scratch);
        set(MAX_MESSAGE_BYTES, maxMessageBytes, MemoryBudget.ofProcess()::checkMessageLimit);
        return TransportSettings.DEFAULT
                .withEncoding(new PeerEncoding(checksums, loadCompression()))
                .with(this::applyTo);
    }

    /** Validates and returns the forward proxy URL, if set. */
    public Optional<URI> forwardProxy() {
        set(PROXY_URL, proxy, scratchBuilder()::forwardProxy);
        return Optional.ofNullable(proxy);
    }

    public Duration grace() {
        return grace;
    }

    private void applyTo(JettyRaftTransport.Builder builder) {
        set(PROXIED_STREAM_AGE, proxiedStreamAge, builder::proxiedStreamAge);
        set(UNREACHABLE_TIMEOUT, unreachableTimeout, builder::unreachableTimeout);
        set(SNAPSHOT_TIMEOUT, snapshotTimeout, builder::snapshotTimeout);
        set(SNAPSHOT_RATE, snapshotRate, builder::snapshotRate);
        set(MAX_MESSAGE_BYTES, maxMessageBytes, builder::maxMessageBytes);

        set(SHUTDOWN_GRACE, grace, builder::closeTimeout);
    }

    private Optional<Compression> loadCompression() {
        if (compression == Codec.NONE) {
            return Optional.empty();
        }
        BundledZstd.select();
        try {
            return Optional.of(new ZstdCompression());
        } catch (IllegalStateException e) {
            throw OptionException.because(COMPRESSION, "zstd", e.getMessage());
        }
    }

    /** Returns a throwaway builder for validating values before any resources are created. */
    public static JettyRaftTransport.Builder scratchBuilder() {
        return JettyRaftTransport.builder(new MemberId(1), new ClusterId(1));
    }

    /** Passes a non-null value to a builder method, and converts a validation failure to an {@link OptionException}. */
    public static <T> void set(String option, @Nullable T value, Consumer<T> setting) {
        try {
            if (value != null) {
                setting.accept(value);
            }
        } catch (IllegalArgumentException e) {
            throw OptionException.rejected(option, e);
        }
    }
}
