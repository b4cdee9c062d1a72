package dev.rafthttp.chaos;

import java.net.URI;
import java.util.List;
import java.util.Locale;

/** The cluster types under test, with their compose files and service names. */
enum Kind {
    /** MicroRaft key-value nodes from the demo, each with a sidecar. */
    KV("docker-compose.yml", "node", "sidecar") {
        @Override
        Store store(Http http, int member) {
            return new KvNodeStore(http, URI.create("http://127.0.0.1:" + (8_081 + member)));
        }
    },

    /** Nodes from {@code examples/etcd-raft}, each with a sidecar. */
    KV_GO("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=go") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_181 + member);
        }
    },

    /** Nodes from {@code examples/etcd-raft/sharded}, each with 64 groups behind one sidecar. */
    KV_SHARDED("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=sharded", "PORT_PREFIX=828") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_281 + member);
        }
    },

    /** Nodes from {@code examples/raft-rs}, each with a sidecar. */
    KV_RUST("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=rust", "PORT_PREFIX=838") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_381 + member);
        }
    },

    /** Nodes from {@code examples/openraft}, each with a sidecar. */
    KV_OPENRAFT("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=openraft", "PORT_PREFIX=858") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_581 + member);
        }
    },

    /**
     * Nodes from {@code examples/etcd-raft} that use etcd's transport. They have no sidecar, so sidecar faults are
     * applied to the node instead.
     */
    CONTROL("deploy/compose/control.yml", "node", "node") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_481 + member);
        }
    },

    /** Nodes from {@code examples/hashicorp-raft}, each with a sidecar. */
    KV_HASHICORP("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=hashicorp", "PORT_PREFIX=878") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_781 + member);
        }
    },

    /** The same nodes on hashicorp/raft's {@code NetworkTransport}, without sidecars. */
    CONTROL_HASHICORP(
            "deploy/compose/control.yml", "node", "node", "RAFT_NODE=hashicorp", "TRANSPORT=tcp", "PORT_PREFIX=888") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, 8_881 + member);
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

    @SuppressWarnings("ImmutableEnumChecker") // Safe to store in an enum, because the list is immutable.
    private final List<String> environment;

    /** @param environment the compose file variables, each as {@code NAME=VALUE} */
    Kind(String file, String node, String sidecar, String... environment) {
        this.file = file;
        this.node = node;
        this.sidecar = sidecar;
        this.environment = List.of(environment);
    }

    private static Store raftStore(Http http, int port) {
        return new RaftStore(http, URI.create("http://127.0.0.1:" + port));
    }

    /** Returns the path of the compose file, relative to the repository root. */
    String file() {
        return file;
    }

    /** Returns the compose file variables, each as {@code NAME=VALUE}. */
    List<String> environment() {
        return environment;
    }

    /** Returns the service name of a member's node. */
    String node(String member) {
        return node + "-" + member;
    }

    /** Returns the service name of a member's sidecar or relay. */
    String sidecar(String member) {
        return sidecar + "-" + member;
    }

    /** Returns the host name in a member's peer URL. */
    String peerHost(String member) {
        return hasSidecars() ? sidecar(member) : "peer-" + member;
    }

    boolean hasSidecars() {
        return !sidecar.equals(node);
    }

    /**
     * Returns whether the store can add and remove members. The sharded store has a fixed layout, and the MicroRaft
     * store has no membership API.
     */
    boolean hasMembershipChanges() {
        return this != KV && this != KV_SHARDED && this != ETCD;
    }

    /** Returns the number of writes that triggers log compaction, or 0 if the store compacts by size. */
    int writesPerSnapshot() {
        return switch (this) {
            case KV -> 5_000;
            case KV_SHARDED -> 0;
            default -> 1_000;
        };
    }

    /** Returns the name used in result tables, such as {@code kv-go}. */
    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Creates a client for a member's store.
     *
     * @param member the zero-based member index
     */
    abstract Store store(Http http, int member);
}
