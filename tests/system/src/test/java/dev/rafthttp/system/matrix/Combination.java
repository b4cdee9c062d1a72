package dev.rafthttp.system.matrix;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One row of the test matrix, with one value per dimension. To add a dimension, add its enum to {@link #DIMENSIONS},
 * apply it in {@link Host}, and check its effect in {@link Scenario}.
 */
record Combination(List<Enum<?>> values) {
    enum Tls {
        NO_TLS,
        SERVER_TLS,
        MUTUAL_TLS
    }

    enum Keys {
        PEM_FILES,
        /** PEM files with one certificate for listening and another for dialing. */
        SEPARATE_CLIENT_CERTIFICATE,
        SSL_CONTEXT
    }

    enum Codec {
        UNCOMPRESSED,
        ZSTD
    }

    enum Groups {
        ONE_GROUP,
        MANY_GROUPS
    }

    enum Route {
        DIRECT,
        FORWARD_PROXY,
        /** A reverse proxy that terminates TLS. */
        STREAMING_PROXY,
        /** A reverse proxy that terminates TLS and buffers each request before forwarding it. */
        BUFFERING_PROXY;

        boolean isReverseProxy() {
            return this == STREAMING_PROXY || this == BUFFERING_PROXY;
        }
    }

    enum Hosting {
        OWN_SERVER,
        MOUNTED
    }

    enum Store {
        FILE_STORE,
        OWN_STORE
    }

    enum Ends {
        EQUAL,
        /** The receiver uses the opposite compression and checksum settings, lower limits and different timeouts. */
        UNEQUAL
    }

    enum Tuning {
        DEFAULTS,
        /** Uses a snapshot rate limit, heartbeat coalescing, frequent stream renewal and custom executors. */
        TUNED
    }

    /** A dimension of the matrix and the names of the builder methods that it covers. */
    record Dimension(Class<? extends Enum<?>> type, List<String> options) {
        Dimension(Class<? extends Enum<?>> type, String... options) {
            this(type, List.of(options));
        }

        List<Enum<?>> values() {
            return List.of(type.getEnumConstants());
        }
    }

    static final List<Dimension> DIMENSIONS = List.of(
            new Dimension(Route.class, "forwardProxy"),
            new Dimension(Tls.class, "tls", "dialTls"),
            new Dimension(Checksums.class, "checksums"),
            new Dimension(Dialect.class, "peerDialect"),
            new Dimension(Keys.class, "sslContext"),
            new Dimension(Codec.class, "compression"),
            new Dimension(Groups.class, "groups"),
            new Dimension(Hosting.class, "listen"),
            new Dimension(Store.class, "snapshotReceiver"),
            new Dimension(
                    Ends.class,
                    "maxMessageBytes",
                    "maxMemoryBytes",
                    "unreachableTimeout",
                    "streamTimeout",
                    "snapshotTimeout"),
            new Dimension(
                    Tuning.class,
                    "snapshotRate",
                    "heartbeatCoalescing",
                    "proxiedStreamAge",
                    "executor",
                    "callbackExecutor",
                    "scheduler"));

    boolean has(Enum<?> value) {
        return values.contains(value);
    }

    <E extends Enum<E>> E get(Class<E> dimension) {
        return values.stream()
                .filter(dimension::isInstance)
                .map(dimension::cast)
                .findFirst()
                .orElseThrow();
    }

    /** Returns whether the builder accepts this combination. */
    boolean isBuildable() {
        return !lacksClientCertificates() && !lacksChecksums();
    }

    /** Returns whether mutual TLS is combined with a TLS-terminating proxy, which hides client certificates. */
    boolean lacksClientCertificates() {
        return has(Tls.MUTUAL_TLS) && get(Route.class).isReverseProxy();
    }

    /**
     * Returns whether either member requires checksums in the etcd dialect, which does not support them. With {@link
     * Ends#UNEQUAL}, the receiver uses ON when the sender uses OFF.
     */
    boolean lacksChecksums() {
        return has(Dialect.ETCD) && (has(Checksums.ON) || (has(Checksums.OFF) && has(Ends.UNEQUAL)));
    }

    /** Returns the Cartesian product of all dimensions. */
    static Stream<Combination> all() {
        Stream<Combination> rows = Stream.of(new Combination(List.of()));
        for (Dimension dimension : DIMENSIONS) {
            rows = rows.flatMap(row -> dimension.values().stream().map(row::with));
        }
        return rows;
    }

    private Combination with(Enum<?> value) {
        List<Enum<?>> more = new ArrayList<>(values);
        more.add(value);
        return new Combination(more);
    }

    /** Greedily selects a small subset of the accepted combinations that covers every feasible pair of values. */
    static List<Combination> allPairs(Predicate<Combination> accepted) {
        List<Combination> candidates = new ArrayList<>(all().filter(accepted).toList());
        Collections.shuffle(candidates, new Random(1));
        Set<List<Enum<?>>> missing =
                candidates.stream().flatMap(Combination::pairs).collect(Collectors.toCollection(HashSet::new));
        List<Combination> rows = new ArrayList<>();
        while (!missing.isEmpty()) {
            Combination best = candidates.get(0);
            long most = 0;
            for (Combination candidate : candidates) {
                long covered = candidate.pairs().filter(missing::contains).count();
                if (covered > most) {
                    best = candidate;
                    most = covered;
                }
            }
            best.pairs().forEach(missing::remove);
            rows.add(best);
        }
        return rows;
    }

    private Stream<List<Enum<?>>> pairs() {
        return IntStream.range(0, values.size())
                .boxed()
                .flatMap(i -> values.stream().skip(i + 1L).map(other -> List.of(values.get(i), other)));
    }

    @Override
    public String toString() {
        return values.stream()
                .map(value -> value instanceof Checksums ? "CHECKSUMS_" + value : value.name())
                .collect(Collectors.joining(" "));
    }
}
