package dev.rafthttp.chaos;

import java.util.List;

/**
 * A differential test scenario in which one member is down for 30 s while clients overwrite a few keys.
 *
 * @param label the name in the result table
 * @param targetsLeader whether the fault targets the leader rather than a follower
 * @param activity the additional activity during the outage
 */
record Outage(String label, boolean targetsLeader, Fault fault, Activity activity) {
    /** All scenarios. Those that leave the cluster reusable are listed first. */
    static final List<Outage> ALL = List.of(
            leader(Fault.KILL_NODE),
            leader(Fault.PAUSE_NODE),
            leader(Fault.KILL_SIDECAR),
            leader(Fault.PAUSE_SIDECAR),
            leader(Fault.PARTITION),
            // The follower's node keeps running and forwards proposals that cannot reach the leader.
            follower(Fault.KILL_SIDECAR),
            follower(Fault.PAUSE_SIDECAR),
            follower(Fault.PARTITION),
            new Outage("add-member", false, Fault.KILL_NODE, Activity.ADD_MEMBER),
            new Outage("replace-member", false, Fault.KILL_SIDECAR, Activity.REPLACE_MEMBER),
            new Outage("remove-member", false, Fault.KILL_NODE, Activity.REMOVE_MEMBER),
            new Outage("large-values-kill-node", false, Fault.KILL_NODE, Activity.LARGE_VALUES),
            new Outage("large-values-pause-node", false, Fault.PAUSE_NODE, Activity.LARGE_VALUES),
            new Outage("large-store", false, Fault.KILL_NODE, Activity.LARGE_STORE));

    enum Activity {
        NOTHING,
        /** A fourth member joins. */
        ADD_MEMBER,
        /** A fourth member joins and the healthy follower is removed. */
        REPLACE_MEMBER,
        /** The failed member is removed. */
        REMOVE_MEMBER,
        /** A few keys are overwritten with 100 MiB of large values. */
        LARGE_VALUES,
        /** The store grows larger than a sidecar's heap and compacts its log, so the failed member needs a snapshot. */
        LARGE_STORE
    }

    private static Outage leader(Fault fault) {
        return new Outage("leader-" + fault.label(), true, fault, Activity.NOTHING);
    }

    private static Outage follower(Fault fault) {
        return new Outage("follower-" + fault.label(), false, fault, Activity.NOTHING);
    }

    boolean changesMembers() {
        return activity == Activity.ADD_MEMBER
                || activity == Activity.REPLACE_MEMBER
                || activity == Activity.REMOVE_MEMBER;
    }

    /** Returns whether this scenario is CPU-intensive enough for a single cluster to saturate two cores. */
    boolean isHeavy() {
        return activity == Activity.LARGE_VALUES || activity == Activity.LARGE_STORE;
    }

    boolean leavesClusterReusable() {
        return activity == Activity.NOTHING;
    }
}
