package dev.rafthttp.internal.protocol;

import dev.rafthttp.Checksums;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.spi.Compression;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The extensions negotiated for a push stream. See "Negotiation" in docs/reference/protocol.md.
 *
 * @param hasFullAcks whether acknowledgements contain all three counters
 * @param isQuiet whether link heartbeats and acknowledgements back off on an idle stream
 * @param hasGroups whether the stream also carries group messages
 * @param isStandby whether the stream carries only link heartbeats until the lane's current stream has ended
 * @param checksumToken the token that enabled checksums; empty if they are disabled
 */
public record Extensions(
        boolean hasFullAcks,
        boolean isQuiet,
        boolean hasGroups,
        boolean isStandby,
        Optional<String> checksumToken,
        Optional<Compression> compression) {
    /** No extensions: the base push dialect, or etcd's dialect. */
    public static final Extensions NONE =
            new Extensions(false, false, false, false, Optional.empty(), Optional.empty());

    /**
     * In quiet mode, an idle msgapp stream multiplies its link heartbeat interval by this factor. This is safe because
     * peer failures are still detected on the message stream.
     */
    private static final int IDLE_FACTOR = 4;

    /**
     * WIRE: the maximum interval between link heartbeats or acknowledgements on an idle stream. The value is fixed
     * because neither end knows the other's stream timeout.
     */
    private static final Duration MAX_IDLE = Duration.ofSeconds(2);

    /**
     * WIRE: a member whose stream timeout is below this value declines quiet mode, because its idle streams would time
     * out.
     */
    private static final Duration MIN_QUIET_TIMEOUT = Duration.ofSeconds(5);

    /**
     * Returns the extensions that a writer offers.
     *
     * @param hasTls whether the writer's connection uses TLS
     */
    public static Extensions offer(TransportConfig config, boolean hasTls) {
        return new Extensions(
                true,
                allowsQuiet(config),
                true,
                false,
                Optional.of(wantsChecksums(config, hasTls) ? Protocol.CRC32C : Protocol.CRC32C_OPTIONAL),
                config.compression());
    }

    /** Returns the offer for a stream that renews another one. */
    public Extensions withStandby() {
        return new Extensions(hasFullAcks, isQuiet, hasGroups, true, checksumToken, compression);
    }

    private static boolean allowsQuiet(TransportConfig config) {
        return config.timers().streamTimeout().compareTo(MIN_QUIET_TIMEOUT) >= 0;
    }

    private static boolean wantsChecksums(TransportConfig config, boolean hasTls) {
        return config.checksums() == Checksums.ON || (config.checksums() == Checksums.AUTO && !hasTls);
    }

    /**
     * Returns the extensions that a reader selects.
     *
     * @param offered tests whether the request lists a token
     */
    public static Extensions pick(TransportConfig config, boolean hasTls, Predicate<String> offered) {
        Stream<String> acceptable = wantsChecksums(config, hasTls)
                ? Stream.of(Protocol.CRC32C, Protocol.CRC32C_OPTIONAL)
                : Stream.of(Protocol.CRC32C);
        return new Extensions(
                offered.test(Protocol.FULL_ACKS),
                allowsQuiet(config) && offered.test(Protocol.QUIET),
                config.groups() && offered.test(Protocol.FULL_ACKS) && offered.test(Protocol.GROUPS),
                offered.test(Protocol.STANDBY),
                acceptable.filter(offered).findFirst(),
                config.compression()
                        .filter(own -> offered.test(own.name())
                                && config.memory().compressionContexts().isAvailable()));
    }

    /**
     * Returns the offered extensions that the reader selected.
     *
     * @param picked tests whether the response lists a token
     */
    public Extensions retain(Predicate<String> picked) {
        return new Extensions(
                hasFullAcks && picked.test(Protocol.FULL_ACKS),
                isQuiet && picked.test(Protocol.QUIET),
                hasGroups && picked.test(Protocol.FULL_ACKS) && picked.test(Protocol.GROUPS),
                isStandby && picked.test(Protocol.STANDBY),
                checksumToken.filter(picked),
                compression.filter(own -> picked.test(own.name())));
    }

    /** Returns the {@link Protocol#EXTENSIONS} header value, or empty if there are no extensions. */
    public Optional<String> header() {
        List<String> tokens = new ArrayList<>();
        if (hasFullAcks) {
            tokens.add(Protocol.FULL_ACKS);
        }
        if (isQuiet) {
            tokens.add(Protocol.QUIET);
        }
        if (hasGroups) {
            tokens.add(Protocol.GROUPS);
        }
        if (isStandby) {
            tokens.add(Protocol.STANDBY);
        }
        checksumToken.ifPresent(tokens::add);
        compression.map(Compression::name).ifPresent(tokens::add);
        return tokens.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", tokens));
    }

    public boolean hasChecksums() {
        return checksumToken.isPresent();
    }

    /** Returns whether frames are wrapped in blocks. */
    public boolean hasBlocks() {
        return hasChecksums() || compression.isPresent();
    }

    /** Returns the interval to use while the stream is idle. In quiet mode, it may be longer than {@code interval}. */
    public long idleNanos(StreamType type, Duration interval) {
        long usual = interval.toNanos();
        long longest = Math.max(usual, MAX_IDLE.toNanos());
        return isQuiet && type == StreamType.MSGAPP ? Math.min(IDLE_FACTOR * usual, longest) : usual;
    }
}
