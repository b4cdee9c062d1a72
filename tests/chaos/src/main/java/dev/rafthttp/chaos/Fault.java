package dev.rafthttp.chaos;

import java.util.Locale;

/** A fault that is caused at one member, and ended again. */
enum Fault {
    /** Kills the process that has the data. It must then recover from its disk. */
    KILL_NODE(
            (cluster, member) -> cluster.docker().kill(member.node()),
            (cluster, member) -> cluster.docker().start(member.node())),

    /** Kills the member's sidecar or relay. */
    KILL_SIDECAR(
            (cluster, member) -> cluster.docker().kill(member.sidecar()),
            (cluster, member) -> cluster.docker().start(member.sidecar())),

    /** Pauses the member's sidecar or relay: its connections stay open, but nothing is sent or read. */
    PAUSE_SIDECAR(
            (cluster, member) -> cluster.docker().suspend(member.sidecar()),
            (cluster, member) -> cluster.docker().resume(member.sidecar())),

    /** Pauses the process that has the data. */
    PAUSE_NODE(
            (cluster, member) -> cluster.docker().suspend(member.node()),
            (cluster, member) -> cluster.docker().resume(member.node())),

    /**
     * Disconnects the member, as if its cable were pulled: no connection is closed, and it may get another address
     * afterwards.
     */
    CUT_NETWORK(
            (cluster, member) -> cluster.docker().disconnect(cluster.peers(), member.sidecar()),
            (cluster, member) -> cluster.docker().connect(cluster.peers(), member.sidecar(), member.peerHost())),

    /** Cuts one direction: the member receives from the others, but they do not receive from it. */
    CUT_ONE_DIRECTION(
            (cluster, member) -> cluster.docker().muteTowards(cluster.peers(), member.sidecar()),
            (cluster, member) -> cluster.docker().unmuteTowards(cluster.peers(), member.sidecar())),

    /** Drops all packets between the member and its peers. The member keeps its address, so its connections can survive. */
    PARTITION(
            (cluster, member) -> cluster.docker().isolate(cluster.peers(), member.sidecar()),
            (cluster, member) -> cluster.docker().rejoin(cluster.peers(), member.sidecar())),

    /** Restarts both processes of the member one after the other, as for an upgrade. The member heals by itself. */
    RESTART(
            (cluster, member) -> {
                cluster.docker().restart(member.sidecar());
                cluster.docker().restart(member.node());
            },
            (cluster, member) -> {});

    @SuppressWarnings("ImmutableEnumChecker") // Each is a lambda without state.
    private final Act injection;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Act healing;

    /** Changes a member. */
    @FunctionalInterface
    private interface Act {
        void on(Cluster cluster, Member member);
    }

    Fault(Act injection, Act healing) {
        this.injection = injection;
        this.healing = healing;
    }

    void inject(Cluster cluster, Member member) {
        injection.on(cluster, member);
    }

    void heal(Cluster cluster, Member member) {
        healing.on(cluster, member);
    }

    /** Whether the fault lasts until it is ended. */
    boolean lasts() {
        return this != RESTART;
    }

    boolean kills() {
        return this == KILL_NODE || this == KILL_SIDECAR;
    }

    /** Whether the fault stops the process that serves the member's clients. */
    boolean stopsNode(Kind kind) {
        return switch (this) {
            case KILL_NODE, PAUSE_NODE, RESTART -> true;
            case KILL_SIDECAR, PAUSE_SIDECAR -> !kind.hasSidecars();
            case CUT_NETWORK, CUT_ONE_DIRECTION, PARTITION -> false;
        };
    }

    /** The name that users write, such as {@code kill-node}. */
    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
