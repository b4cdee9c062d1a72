package dev.rafthttp.bench.failover;

import java.util.Locale;

/** The systems whose failover can be compared. */
public enum ClusterKind {
    MICRORAFT("MicroRaft on rafthttp"),
    SOFAJRAFT("SOFAJRaft"),
    RATIS("Apache Ratis"),
    /** Only the leader's node fails. */
    GO_NODE("etcd-raft behind sidecars"),
    /** The leader's node fails together with its sidecar. */
    GO_POD("etcd-raft, sidecar fails too"),
    ETCD("etcd");

    private final String title;

    ClusterKind(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }

    /** Returns whether the number of members and the round trip can be chosen. */
    public boolean isLibrary() {
        return hasGroups() || this == RATIS;
    }

    public boolean hasGroups() {
        return this == MICRORAFT || this == SOFAJRAFT;
    }

    /** A planned restart is measured at the followers, where SOFAJRaft and Ratis accept no writes. */
    public boolean supports(Fault fault) {
        return fault != Fault.RESTART || (this != SOFAJRAFT && this != RATIS);
    }

    public boolean hasSidecars() {
        return this == GO_NODE || this == GO_POD;
    }

    /** Returns the command-line name. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
