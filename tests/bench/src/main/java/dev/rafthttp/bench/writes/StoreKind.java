package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.library.MicroRaftOverGrpc;
import dev.rafthttp.bench.library.MicroRaftOverRafthttp;
import java.io.IOException;
import java.util.Locale;

/** The stores that can be compared. */
public enum StoreKind {
    GO_SIDECAR("examples/go-raft through sidecars") {
        @Override
        public Store open(int size) throws IOException, InterruptedException {
            return new GoStore(GoTransport.SIDECAR, size);
        }
    },
    GO_ETCD("examples/go-raft with etcd's transport") {
        @Override
        public Store open(int size) throws IOException, InterruptedException {
            return new GoStore(GoTransport.ETCD, size);
        }
    },
    GO_POST("examples/go-raft with one POST per message") {
        @Override
        public Store open(int size) throws IOException, InterruptedException {
            return new GoStore(GoTransport.POST, size);
        }
    },
    MICRORAFT("MicroRaft over rafthttp") {
        @Override
        public Store open(int size) throws IOException, InterruptedException {
            return new LibraryStore(MicroRaftOverRafthttp.class, size);
        }
    },
    MICRORAFT_GRPC("MicroRaft over gRPC") {
        @Override
        public Store open(int size) throws IOException, InterruptedException {
            return new LibraryStore(MicroRaftOverGrpc.class, size);
        }
    };

    private final String title;

    StoreKind(String title) {
        this.title = title;
    }

    /** What it is, for a table. */
    public String title() {
        return title;
    }

    /**
     * Starts it, and returns when it has a leader.
     *
     * @param size bytes of each value that is written
     * @throws IOException if it cannot be built or started
     */
    public abstract Store open(int size) throws IOException, InterruptedException;

    /** The name that users write. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
