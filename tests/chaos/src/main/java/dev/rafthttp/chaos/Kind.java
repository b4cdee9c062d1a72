package dev.rafthttp.chaos;

import java.net.URI;
import java.util.List;
import java.util.Locale;

/** The kinds of clusters, each with its compose file and the names of its services. */
enum Kind {
    /** The demo's key-value nodes on MicroRaft, each with a sidecar. */
    KV("docker-compose.yml", "node", "sidecar") {
        @Override
        Store store(Http http, int member) {
            return new KvNodeStore(http, URI.create("http://127.0.0.1:" + (8_081 + member)));
        }
    },

    /** The stores of {@code examples/go-raft}, each with a sidecar. */
    KV_GO("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=go") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_181 + member);
        }
    },

    /** The stores of {@code examples/go-raft/sharded}, each with 64 groups behind one sidecar. */
    KV_SHARDED("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=sharded", "PORT_PREFIX=828") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_281 + member);
        }
    },

    /** The stores of {@code examples/rust-raft}, each with a sidecar. */
    KV_RUST("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=rust", "PORT_PREFIX=838") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_381 + member);
        }
    },

    /** The stores of {@code examples/go-raft} on etcd's transport. The node is its own sidecar, so it suffers both kinds of fault. */
    CONTROL("deploy/compose/control.yml", "node", "node") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_481 + member);
        }
    },

    /** Unmodified etcd members, each with a relay. */
    ETCD("deploy/compose/etcd.yml", "etcd", "relay") {
        @Override
        Store store(Http http, int member) {
            return new EtcdStore(http, URI.create("http://127.0.0.1:" + (12_379 + 10_000 * member)));
        }
    };

    private final String file;
    private final String node;
    private final String sidecar;

    @SuppressWarnings("ImmutableEnumChecker") // It is a List.of.
    private final List<String> environment;

    /** @param environment the variables that the compose file reads, each as {@code NAME=VALUE} */
    Kind(String file, String node, String sidecar, String... environment) {
        this.file = file;
        this.node = node;
        this.sidecar = sidecar;
        this.environment = List.of(environment);
    }

    private static Store raftStore(Http http, int port) {
        return new RaftStore(http, URI.create("http://127.0.0.1:" + port));
    }

    /** The compose file's name. */
    String file() {
        return file;
    }

    /** The variables that the compose file reads, each as {@code NAME=VALUE}. */
    List<String> environment() {
        return environment;
    }

    /** The service that has a member's data. */
    String node(String member) {
        return node + "-" + member;
    }

    /** The service through which a member reaches the others. */
    String sidecar(String member) {
        return sidecar + "-" + member;
    }

    /** The host name in a member's peer URL. */
    String peerHost(String member) {
        return hasSidecars() ? sidecar(member) : "peer-" + member;
    }

    boolean hasSidecars() {
        return this != CONTROL;
    }

    /** Whether the store can add and remove members. The sharded store's layout is fixed, and the MicroRaft store has no API for it. */
    boolean hasMembershipChanges() {
        return this == CONTROL || this == KV_GO || this == KV_RUST;
    }

    /** The number of writes after which the store has compacted its log. The sharded store compacts by size instead. */
    int writesPerSnapshot() {
        return switch (this) {
            case KV -> 5_000;
            case KV_SHARDED -> 0;
            default -> 1_000;
        };
    }

    /** The name in tables, such as {@code kv-go}. */
    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Makes a client of a member's store.
     *
     * @param member its number, from 0
     */
    abstract Store store(Http http, int member);
}
