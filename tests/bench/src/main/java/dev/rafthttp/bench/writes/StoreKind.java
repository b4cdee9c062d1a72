package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.library.GroupsMember;
import dev.rafthttp.bench.library.LibraryJvm;
import dev.rafthttp.bench.library.MicroRaftOverGrpc;
import dev.rafthttp.bench.library.MicroRaftOverRafthttp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The combinations of store and transport that can be compared. */
public enum StoreKind {
    /** etcd's transport, embedded in the store. */
    GO_ETCD("etcd"),
    /** etcd's transport, with the messages of each Ready merged in the node as a sidecar would merge them. */
    GO_ETCD_MERGED("etcd, merged"),
    /** One sidecar per member, which is the store's normal configuration. */
    GO_SIDECAR("sidecars"),

    GO_SIDECAR_UNMERGED("sidecars, unmerged"),
    /** The hashicorp/raft store on that library's own transport. */
    HASHICORP_TCP("NetworkTransport"),

    HASHICORP_SIDECAR("hashicorp/raft, sidecars"),

    MICRORAFT("MicroRaft, rafthttp"),
    MICRORAFT_GRPC("MicroRaft, gRPC"),

    MICRORAFT_GROUPS("MicroRaft on rafthttp"),
    SOFAJRAFT("SOFAJRaft");

    private final String title;

    StoreKind(String title) {
        this.title = title;
    }

    /** Returns the column heading. */
    public String title() {
        return title;
    }

    public boolean hasSidecars() {
        return this == GO_SIDECAR || this == GO_SIDECAR_UNMERGED || this == HASHICORP_SIDECAR;
    }

    boolean isHashicorp() {
        return this == HASHICORP_TCP || this == HASHICORP_SIDECAR;
    }

    /** Returns whether the store uses a JVM and therefore needs a warm-up. */
    boolean hasJvm() {
        return hasSidecars() || this == MICRORAFT || this == MICRORAFT_GRPC || hasGroups();
    }

    public boolean hasGroups() {
        return this == MICRORAFT_GROUPS || this == SOFAJRAFT;
    }

    /** Returns whether the store can run a load. SOFAJRaft does not forward writes. */
    public boolean supports(Load load) {
        return switch (this) {
            case MICRORAFT_GROUPS -> true;
            case SOFAJRAFT -> !load.isAtFollower() || load.kind() == Load.Kind.READERS;
            default -> load.equals(Load.writers(load.count()));
        };
    }

    /** Builds the program of a Go store. */
    public void build() {
        GoStore.build(this);
    }

    /**
     * Starts the store and waits for a leader.
     *
     * @param launcher the sidecar launcher, or null if the store has no sidecars
     */
    Store open(LogLocation log, Workload workload, @Nullable Path launcher) throws IOException {
        return switch (this) {
            case MICRORAFT -> new LibraryStore(LibraryJvm.of(MicroRaftOverRafthttp.class), log, workload);
            case MICRORAFT_GRPC -> new LibraryStore(LibraryJvm.of(MicroRaftOverGrpc.class), log, workload);
            case MICRORAFT_GROUPS -> new LibraryStore(LibraryJvm.of(GroupsMember.class), log, workload);
            case SOFAJRAFT -> new LibraryStore(LibraryJvm.sofaJRaft(), log, workload);
            default -> new GoStore(this, log, workload.size(), launcher, null);
        };
    }

    /** Returns the command-line name. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
