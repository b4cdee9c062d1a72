package dev.rafthttp.internal.peer;

import dev.rafthttp.Checksums;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.spi.Compression;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What the two ends of a push stream have agreed on; "Negotiation" in docs/reference/protocol.md.
 *
 * @param hasFullAcks whether an acknowledgement has three numbers
 * @param isQuiet whether link heartbeats and acknowledgements back off while little flows
 * @param hasGroups whether the stream also carries the messages of groups
 * @param checksumToken by which checksums were agreed on; empty if there are none
 */
public record Extensions(
        boolean hasFullAcks,
        boolean isQuiet,
        boolean hasGroups,
        Optional<String> checksumToken,
        Optional<Compression> compression) {
    /** The base of the push dialect, and etcd's dialect. */
    public static final Extensions NONE = new Extensions(false, false, false, Optional.empty(), Optional.empty());

    /** How many link heartbeats an idle msgapp stream leaves out, if it is quiet. The message stream shows that the peer is alive. */
    private static final int IDLE_FACTOR = 4;

    /** WIRE: no interval backs off beyond this, because an end does not know the stream timeout of the other. */
    private static final Duration MAX_IDLE = Duration.ofSeconds(2);

    /** WIRE: an end with a shorter stream timeout does not agree to be quiet. It would take an idle stream for dead. */
    private static final Duration MIN_QUIET_TIMEOUT = Duration.ofSeconds(5);

    /**
     * What a writer offers.
     *
     * @param hasTls whether its end of the connection has TLS
     */
    public static Extensions offer(TransportConfig config, boolean hasTls) {
        return new Extensions(
                true,
                allowsQuiet(config),
                true,
                Optional.of(wantsChecksums(config, hasTls) ? Protocol.CRC32C : Protocol.CRC32C_OPTIONAL),
                config.compression());
    }

    private static boolean allowsQuiet(TransportConfig config) {
        return config.timers().streamTimeout().compareTo(MIN_QUIET_TIMEOUT) >= 0;
    }

    private static boolean wantsChecksums(TransportConfig config, boolean hasTls) {
        return config.checksums() == Checksums.ON || (config.checksums() == Checksums.AUTO && !hasTls);
    }

    /**
     * What a reader picks.
     *
     * @param offered whether the request names a token
     */
    public static Extensions pick(TransportConfig config, boolean hasTls, Predicate<String> offered) {
        Stream<String> acceptable = wantsChecksums(config, hasTls)
                ? Stream.of(Protocol.CRC32C, Protocol.CRC32C_OPTIONAL)
                : Stream.of(Protocol.CRC32C);
        return new Extensions(
                offered.test(Protocol.FULL_ACKS),
                allowsQuiet(config) && offered.test(Protocol.QUIET),
                config.groups() && offered.test(Protocol.FULL_ACKS) && offered.test(Protocol.GROUPS),
                acceptable.filter(offered).findFirst(),
                config.compression()
                        .filter(own -> offered.test(own.name())
                                && config.memory().compressionContexts().isAvailable()));
    }

    /**
     * What is left of an offer.
     *
     * @param picked whether the response names a token
     */
    public Extensions retain(Predicate<String> picked) {
        return new Extensions(
                hasFullAcks && picked.test(Protocol.FULL_ACKS),
                isQuiet && picked.test(Protocol.QUIET),
                hasGroups && picked.test(Protocol.FULL_ACKS) && picked.test(Protocol.GROUPS),
                checksumToken.filter(picked),
                compression.filter(own -> picked.test(own.name())));
    }

    /** The value of {@link Protocol#EXTENSIONS}; empty for the base. */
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
        checksumToken.ifPresent(tokens::add);
        compression.map(Compression::name).ifPresent(tokens::add);
        return tokens.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", tokens));
    }

    public boolean hasChecksums() {
        return checksumToken.isPresent();
    }

    /** Whether the frames are wrapped into blocks. */
    boolean hasBlocks() {
        return hasChecksums() || compression.isPresent();
    }

    /** What an interval becomes while no message flows. */
    long idleNanos(StreamType type, Duration interval) {
        long usual = interval.toNanos();
        long longest = Math.max(usual, MAX_IDLE.toNanos());
        return isQuiet && type == StreamType.MSGAPP ? Math.min(IDLE_FACTOR * usual, longest) : usual;
    }
}
