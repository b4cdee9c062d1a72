package dev.rafthttp.chaos;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** A fault that can be injected into one member and later healed. */
enum Fault {
    /** Kills the node, which must then recover from disk. */
    KILL_NODE(
            (cluster, member) -> cluster.docker().kill(member.node()),
            (cluster, member) -> cluster.docker().start(member.node())),

    /** Kills all nodes, and then starts those of the other members, whose files must hold every acknowledged write. */
    KILL_ALL(Fault::killAll, (cluster, member) -> cluster.docker().start(member.node())),

    /** Kills the member's sidecar or relay. */
    KILL_SIDECAR(
            (cluster, member) -> cluster.docker().kill(member.sidecar()),
            (cluster, member) -> cluster.docker().start(member.sidecar())),

    /** Pauses the member's sidecar or relay, leaving its connections open. */
    PAUSE_SIDECAR(
            (cluster, member) -> cluster.docker().suspend(member.sidecar()),
            (cluster, member) -> cluster.docker().resume(member.sidecar())),

    /** Pauses the node. */
    PAUSE_NODE(
            (cluster, member) -> cluster.docker().suspend(member.node()),
            (cluster, member) -> cluster.docker().resume(member.node())),

    /** Simulates an unplugged cable. Connections are not closed, and the member may reconnect with a new address. */
    CUT_NETWORK(
            (cluster, member) -> cluster.docker().disconnect(cluster.peers(), member.sidecar()),
            (cluster, member) -> cluster.docker().connect(cluster.peers(), member.sidecar(), member.peerHost())),

    /** Drops the member's outbound packets to its peers while inbound packets still arrive. */
    CUT_ONE_DIRECTION(
            (cluster, member) -> cluster.docker().dropOutbound(cluster.peers(), member.sidecar()),
            (cluster, member) -> cluster.docker().restoreOutbound(cluster.peers(), member.sidecar())),

    /** Resets every connection to the member's peer port. The connections that the member has dialed stay open. */
    REJECT_DIALS(
            (cluster, member) -> cluster.docker()
                    .rejectInbound(
                            cluster.peers(), member.sidecar(), cluster.kind().peerPort()),
            (cluster, member) -> cluster.docker()
                    .acceptInbound(
                            cluster.peers(), member.sidecar(), cluster.kind().peerPort())),

    /** Drops all packets to and from the peers. The member keeps its address, so its connections can survive. */
    PARTITION(
            (cluster, member) -> cluster.docker().isolate(cluster.peers(), member.sidecar()),
            (cluster, member) -> cluster.docker().rejoin(cluster.peers(), member.sidecar())),

    /**
     * Restarts the sidecar and then the node, as in an upgrade. The member recovers on its own, so this fault does not
     * need to be healed.
     */
    RESTART(
            (cluster, member) -> {
                cluster.docker().restart(member.sidecar());
                cluster.docker().restart(member.node());
            },
            (cluster, member) -> {});

    /** How much earlier than the other nodes {@link #KILL_ALL} kills and starts one follower. */
    private static final Duration HEAD_START = Duration.ofSeconds(1);

    @SuppressWarnings("ImmutableEnumChecker") // Safe to store in an enum, because the lambdas are stateless.
    private final Action injection;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Action healing;

    @FunctionalInterface
    interface Action {
        void on(Cluster cluster, Member member) throws InterruptedException;
    }

    Fault(Action injection, Action healing) {
        this.injection = injection;
        this.healing = healing;
    }

    /**
     * One follower dies first and misses some writes, so the election is between a stale and a complete log. It also
     * starts first, because a node that votes without comparing logs is caught only if the stale one campaigns first.
     * The other two die at the same instant and under load, which leaves them no time to store anything.
     */
    private static void killAll(Cluster cluster, Member member) throws InterruptedException {
        List<Member> others = cluster.membersExcept(member);
        int follower = others.get(0).equals(cluster.leader()) ? 1 : 0;
        String stale = others.get(follower).node();
        String complete = others.get(1 - follower).node();

        cluster.docker().kill(stale);
        Thread.sleep(HEAD_START.toMillis());
        cluster.docker().kill(complete, member.node());
        cluster.docker().start(stale);
        Thread.sleep(HEAD_START.toMillis());
        cluster.docker().start(complete);
    }

    void inject(Cluster cluster, Member member) throws InterruptedException {
        injection.on(cluster, member);
    }

    void heal(Cluster cluster, Member member) throws InterruptedException {
        healing.on(cluster, member);
    }

    /** Returns whether the fault persists until {@link #heal} is called. */
    boolean needsHealing() {
        return this != RESTART;
    }

    boolean kills() {
        return this == KILL_NODE || this == KILL_ALL || this == KILL_SIDECAR;
    }

    /** Returns whether the fault stops the process that serves client requests. */
    boolean stopsNode(Kind kind) {
        return switch (this) {
            case KILL_NODE, KILL_ALL, PAUSE_NODE, RESTART -> true;
            case KILL_SIDECAR, PAUSE_SIDECAR -> !kind.hasSidecars();
            case CUT_NETWORK, CUT_ONE_DIRECTION, REJECT_DIALS, PARTITION -> false;
        };
    }

    /** Returns the command-line name, such as {@code kill-node}. */
    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
