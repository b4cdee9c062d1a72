package dev.rafthttp.chaos;

import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The cluster types under test, with their compose files and service names. */
enum Kind {
    /** MicroRaft key-value nodes from the demo, each with a sidecar. */
    KV(808),

    /** Nodes from {@code examples/etcd-raft}, each with a sidecar. */
    KV_GO(818, "RAFT_NODE=go"),

    /** Nodes from {@code examples/etcd-raft/sharded}, each with 64 groups behind one sidecar. */
    KV_SHARDED(828, "RAFT_NODE=sharded"),

    /** Nodes from {@code examples/raft-rs}, each with a sidecar. */
    KV_RUST(838, "RAFT_NODE=rust"),

    /** Nodes from {@code examples/openraft}, each with a sidecar. */
    KV_OPENRAFT(858, "RAFT_NODE=openraft"),

    /**
     * Nodes from {@code examples/etcd-raft} that use etcd's transport. They have no sidecar, so sidecar faults are
     * applied to the node instead.
     */
    CONTROL(848),

    /** Nodes from {@code examples/hashicorp-raft}, each with a sidecar. */
    KV_HASHICORP(878, "RAFT_NODE=hashicorp"),

    /** The same nodes on hashicorp/raft's {@code NetworkTransport}, without sidecars. */
    CONTROL_HASHICORP(888, "RAFT_NODE=hashicorp", "TRANSPORT=tcp"),

    /** The user's nodes, which {@code --compose-file} adds to the sidecars. */
    OWN(898),

    /** Unmodified etcd members, each with a relay. */
    ETCD(0);

    static final String TLS_FILE = "deploy/compose/tls.yml";

    private static final String SIDECARS = "deploy/compose/sidecars.yml";

    /** All but the last digit of the nodes' published ports. */
    private final int portPrefix;

    @SuppressWarnings("ImmutableEnumChecker") // Safe to store in an enum, because the list is immutable.
    private final List<String> environment;

    /** @param environment the compose file variables, each as {@code NAME=VALUE} */
    Kind(int portPrefix, String... environment) {
        this.portPrefix = portPrefix;
        this.environment = Stream.concat(Stream.of(environment), Stream.of("PORT_PREFIX=" + portPrefix))
                .toList();
    }

    /** Returns the paths of the project's compose files, relative to the repository root. */
    List<String> files() {
        return switch (this) {
            case KV -> List.of("docker-compose.yml");
            case KV_GO, KV_SHARDED, KV_RUST, KV_OPENRAFT, KV_HASHICORP -> List.of(SIDECARS, "deploy/compose/raft.yml");
            case CONTROL, CONTROL_HASHICORP -> List.of("deploy/compose/control.yml");
            case OWN -> List.of(SIDECARS);
            case ETCD -> List.of("deploy/compose/etcd.yml");
        };
    }

    /** Returns the compose file variables, each as {@code NAME=VALUE}. */
    List<String> environment() {
        return environment;
    }

    /** Returns the service name of a member's node. */
    String node(String member) {
        return (this == ETCD ? "etcd-" : "node-") + member;
    }

    /** Returns the service name of a member's sidecar or relay, or of its node if it has neither. */
    String sidecar(String member) {
        return hasSidecars() ? (this == ETCD ? "relay-" : "sidecar-") + member : node(member);
    }

    /** Returns the host name in a member's peer URL. */
    String peerHost(String member) {
        return hasSidecars() ? sidecar(member) : "peer-" + member;
    }

    /** Returns the port that the other members dial on the peers' network. A relay's uplink has its own. */
    int peerPort() {
        return this == ETCD ? 2480 : 2380;
    }

    /** Returns whether {@link #TLS_FILE} can be added. The other clusters have fixed {@code http} peer URLs. */
    boolean supportsTls() {
        return this == KV || this == OWN;
    }

    boolean hasSidecars() {
        return this != CONTROL && this != CONTROL_HASHICORP;
    }

    /**
     * Returns whether the tests add and remove members. The sharded store has a fixed layout, and the MicroRaft store
     * has no membership API.
     */
    boolean hasMembershipChanges() {
        return this != KV && this != KV_SHARDED && this != OWN && this != ETCD;
    }

    /** Returns whether the store is known to promise linearizable reads. The MicroRaft store reads locally. */
    boolean hasLinearizableReads() {
        return this != KV && this != OWN;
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

    /** Returns the value of {@code --node} that selects this kind, if there is one. */
    Optional<String> nodeType() {
        return switch (this) {
            case KV -> Optional.of("microraft");
            case OWN, ETCD -> Optional.empty();
            default -> Optional.of(label().replace("kv-", ""));
        };
    }

    /** @param member the zero-based member index */
    URI clientUrl(int member) {
        return URI.create(
                "http://127.0.0.1:" + (this == ETCD ? 12_379 + 10_000 * member : 10 * portPrefix + 1 + member));
    }

    Store store(Http http, String member) {
        return this == ETCD ? new EtcdStore(http, member) : new KvStore(http, member);
    }
}
