package dev.rafthttp.bench.compare;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** A transport in one configuration, which runs in a process of its own. */
public enum Contender {
    /** The library as the guides recommend it. */
    RAFTHTTP("rafthttp", "--tls --callback-executor"),
    DIRECT("rafthttp, direct callback", "--tls"),
    PROPOSALS("rafthttp, proposals", "--tls --callback-executor --proposals"),
    GROUPS("rafthttp, 64 groups", "--tls --callback-executor --groups=64"),
    ZSTD("rafthttp, zstd", "--tls --callback-executor --peer-compression=zstd"),
    SIDECARS("sidecars", "--tls --transport=sidecar"),
    PLAIN("rafthttp, no TLS", "--callback-executor"),
    DEFAULTS("rafthttp, direct callback, no TLS", ""),
    ETCD("etcd", "--tls --raft-goroutine"),
    ETCD_PROPOSALS("etcd, proposals", "--tls --raft-goroutine --proposals"),
    ETCD_PLAIN("etcd, no TLS", "--raft-goroutine"),
    ETCD_3_4("etcd 3.4", "--tls --raft-goroutine"),
    GRPC("gRPC", "--tls --transport=grpc"),
    GRPC_PLAIN("gRPC, no TLS", "--transport=grpc");

    private final String title;
    private final String options;

    Contender(String title, String options) {
        this.title = title;
        this.options = options;
    }

    /** Returns the label in tables and charts. */
    public String title() {
        return title;
    }

    List<String> options() {
        return options.isEmpty() ? List.of() : List.of(options.split(" "));
    }

    public boolean hasTls() {
        return options().contains("--tls");
    }

    /** Returns whether this is a configuration of rafthttp. */
    public boolean isOurs() {
        return goPeer().isEmpty() && this != GRPC && this != GRPC_PLAIN;
    }

    /** Returns the Go program, or empty if the contender runs in Java. */
    Optional<GoPeer> goPeer() {
        return switch (this) {
            case ETCD, ETCD_PROPOSALS, ETCD_PLAIN -> Optional.of(GoPeer.NEWEST);
            case ETCD_3_4 -> Optional.of(GoPeer.V3_4);
            default -> Optional.empty();
        };
    }

    /** Returns the command-line name. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
