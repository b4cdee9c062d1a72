package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.library.MicroRaftOverGrpc;
import dev.rafthttp.bench.library.MicroRaftOverRafthttp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The stores that can be compared: {@code examples/go-raft} and MicroRaft, each with several transports. */
public enum StoreKind {
    /** etcd's transport, in the store's process. */
    GO_ETCD("etcd"),
    /** etcd's transport through an HAProxy beside each member: the least that the two hops of any sidecar cost. */
    GO_HAPROXY("HAProxy"),
    /** A sidecar beside each member, which is what the store is written for. */
    GO_SIDECAR("sidecars"),
    /** One request per message, from store to store. */
    GO_POST("POST per message"),
    MICRORAFT("MicroRaft, rafthttp"),
    MICRORAFT_GRPC("MicroRaft, gRPC");

    private final String title;

    StoreKind(String title) {
        this.title = title;
    }

    /** The heading of its column. */
    String title() {
        return title;
    }

    /** Whether it runs on a JVM, and so needs a warm-up. */
    boolean hasJvm() {
        return this == GO_SIDECAR || this == MICRORAFT || this == MICRORAFT_GRPC;
    }

    /**
     * Starts the store, and returns when it has a leader.
     *
     * @param size bytes of each value that is written
     * @param launcher starts the sidecars; null if it has none
     */
    Store open(LogLocation log, int size, @Nullable Path launcher) throws IOException {
        return switch (this) {
            case GO_ETCD, GO_HAPROXY, GO_SIDECAR, GO_POST -> new GoStore(this, log, size, launcher);
            case MICRORAFT -> new LibraryStore(MicroRaftOverRafthttp.class, log, size);
            case MICRORAFT_GRPC -> new LibraryStore(MicroRaftOverGrpc.class, log, size);
        };
    }

    /** The name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
