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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that fit the transport to the network between the members: a forward proxy, compression, checksums, and every timeout. */
public final class NetworkOptions {
    public static final String PROXY_URL = "--peer-proxy-url";
    public static final String COMPRESSION = "--peer-compression";
    public static final String CHECKSUMS = "--peer-checksums";

    private static final String DIAL = "--peer-dial-timeout";
    private static final String STREAM = "--peer-stream-timeout";
    private static final String UNREACHABLE = "--peer-unreachable-timeout";
    private static final String PROXIED_STREAM_AGE = "--peer-proxied-stream-age";
    private static final String LINK_HEARTBEAT = "--peer-link-heartbeat-interval";
    private static final String ACK = "--peer-ack-interval";
    private static final String IDLE_ACK = "--peer-idle-ack-interval";
    private static final String READ = "--peer-read-timeout";
    private static final String ETCD_REDIAL = "--peer-etcd-redial-pause";
    private static final String MIN_REDIAL = "--peer-min-redial-pause";
    private static final String MAX_REDIAL = "--peer-max-redial-pause";
    private static final String REFUSED_REDIAL = "--peer-refused-redial-pause";
    private static final String PROBE = "--peer-probe-interval";
    private static final String SNAPSHOT = "--peer-snapshot-timeout";

    /** As the transport requires: two signs of life fit into each timeout. */
    private static final List<Ratio> RATIOS = List.of(
            new Ratio(PeerTimeout.LINK_HEARTBEAT, 2, PeerTimeout.STREAM),
            new Ratio(PeerTimeout.IDLE_ACK, 2, PeerTimeout.STREAM),
            new Ratio(PeerTimeout.IDLE_ACK, 2, PeerTimeout.UNREACHABLE),
            new Ratio(PeerTimeout.ACK, 1, PeerTimeout.IDLE_ACK),
            new Ratio(PeerTimeout.MIN_REDIAL, 1, PeerTimeout.MAX_REDIAL));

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
            names = DIAL,
            paramLabel = "TIME",
            description =
                    "how long connecting to a peer, and being accepted, may take; four round trips are added (default 1s)")
    public @Nullable String dial;

    @Option(
            names = STREAM,
            paramLabel = "TIME",
            description =
                    "the silence after which a push stream is closed; time for three retransmissions is added (default 5s)")
    public @Nullable String stream;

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
            names = LINK_HEARTBEAT,
            paramLabel = "TIME",
            description = "how often a link heartbeat is written on each stream (default 500ms)")
    public @Nullable String linkHeartbeat;

    @Option(
            names = ACK,
            paramLabel = "TIME",
            description = "the longest pause between acknowledgements while messages flow (default 100ms)")
    public @Nullable String ack;

    @Option(
            names = IDLE_ACK,
            paramLabel = "TIME",
            description = "the longest pause between acknowledgements while no messages flow (default 500ms)")
    public @Nullable String idleAck;

    @Option(
            names = READ,
            paramLabel = "TIME",
            description = "the silence after which a stream of etcd's dialect, or a post, is closed (default 5s)")
    public @Nullable String read;

    @Option(
            names = ETCD_REDIAL,
            paramLabel = "TIME",
            description = "the pause before a stream of etcd's dialect is dialled again (default 100ms)")
    public @Nullable String etcdRedial;

    @Option(
            names = MIN_REDIAL,
            paramLabel = "TIME",
            description =
                    "the first pause before a push stream is dialled again; it doubles with each failure (default 50ms)")
    public @Nullable String minRedial;

    @Option(
            names = MAX_REDIAL,
            paramLabel = "TIME",
            description = "the longest pause before a push stream is dialled again (default 1s)")
    public @Nullable String maxRedial;

    @Option(
            names = REFUSED_REDIAL,
            paramLabel = "TIME",
            description = "the pause after a permanent refusal, as by a member of another cluster (default 5s)")
    public @Nullable String refusedRedial;

    @Option(names = PROBE, paramLabel = "TIME", description = "how often each peer is probed (default 3s)")
    public @Nullable String probe;

    @Option(
            names = SNAPSHOT,
            paramLabel = "TIME",
            description = "how long a snapshot that is being sent may make no progress (default 30s)")
    public @Nullable String snapshot;

    /** The longer one must be at least so many times the shorter one. */
    private record Ratio(PeerTimeout shorter, int times, PeerTimeout longer) {}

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
        RATIOS.stream()
                .filter(ratio -> isValid(ratio.shorter, values) && isValid(ratio.longer, values))
                .forEach(ratio -> check(ratio, values, errors));
        return values;
    }

    private boolean isValid(PeerTimeout timeout, Map<PeerTimeout, Duration> values) {
        return given(timeout).text == null || values.containsKey(timeout);
    }

    private void check(Ratio ratio, Map<PeerTimeout, Duration> values, ValidationErrors errors) {
        long shortMillis = ratio.shorter.in(values).toMillis();
        long longMillis = ratio.longer.in(values).toMillis();
        if (shortMillis * ratio.times <= longMillis) {
            return;
        }
        Given shorter = given(ratio.shorter);
        Given longer = given(ratio.longer);
        if (longer.text != null) {
            errors.add(
                    longer.option,
                    longer.text,
                    "at least " + shortMillis * ratio.times + "ms, which is " + (ratio.times == 1 ? "" : "twice ")
                            + shorter.option);
        } else {
            errors.add(
                    shorter.option,
                    String.valueOf(shorter.text),
                    "at most " + longMillis / ratio.times + "ms, which is " + (ratio.times == 1 ? "" : "half of ")
                            + longer.option);
        }
    }

    private Given given(PeerTimeout timeout) {
        return switch (timeout) {
            case DIAL -> new Given(DIAL, dial);
            case STREAM -> new Given(STREAM, stream);
            case UNREACHABLE -> new Given(UNREACHABLE, unreachable);
            case PROXIED_STREAM_AGE -> new Given(PROXIED_STREAM_AGE, proxiedStreamAge);
            case LINK_HEARTBEAT -> new Given(LINK_HEARTBEAT, linkHeartbeat);
            case ACK -> new Given(ACK, ack);
            case IDLE_ACK -> new Given(IDLE_ACK, idleAck);
            case READ -> new Given(READ, read);
            case ETCD_REDIAL -> new Given(ETCD_REDIAL, etcdRedial);
            case MIN_REDIAL -> new Given(MIN_REDIAL, minRedial);
            case MAX_REDIAL -> new Given(MAX_REDIAL, maxRedial);
            case REFUSED_REDIAL -> new Given(REFUSED_REDIAL, refusedRedial);
            case PROBE -> new Given(PROBE, probe);
            case SNAPSHOT -> new Given(SNAPSHOT, snapshot);
        };
    }
}
