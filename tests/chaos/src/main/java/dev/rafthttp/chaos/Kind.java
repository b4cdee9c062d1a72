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
            return raftStore(http, member);
        }
    },

    /** The stores of {@code examples/go-raft/sharded}, each with 64 groups behind one sidecar. */
    KV_SHARDED("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=sharded") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, member);
        }
    },

    /** The stores of {@code examples/rust-raft}, each with a sidecar. */
    KV_RUST("deploy/compose/raft.yml", "node", "sidecar", "RAFT_NODE=rust") {
        @Override
        Store store(Http http, int member) {
            return raftStore(http, member);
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

    private static Store raftStore(Http http, int member) {
        return new RaftStore(http, URI.create("http://127.0.0.1:" + (8_181 + member)));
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
