package dev.rafthttp.interop;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * One cluster of {@link VersionMatrixIT}, and what happens to it.
 *
 * @param versions of etcd: one, two neighbours, or all; oldest first
 */
record MatrixPlan(Kind kind, Topology.Form form, List<String> versions) {
    private static final List<Topology.Form> FORMS = List.of(Topology.Form.ONE_RELAY, Topology.Form.RELAY_EACH);

    /** What happens to a cluster. */
    enum Kind {
        /** Faults, changes of members, leases, a large snapshot. With two versions, one member has the newer one. */
        FAULTS,
        /** All members go from each version to the next, one by one, and back by one version. */
        UPGRADE
    }

    /** All clusters for these versions, which are in order, oldest first. */
    static List<MatrixPlan> all(List<String> versions) {
        List<MatrixPlan> all = new ArrayList<>();
        for (Topology.Form form : FORMS) {
            for (int i = 0; i < versions.size(); i++) {
                if (i > 0) {
                    all.add(new MatrixPlan(Kind.FAULTS, form, versions.subList(i - 1, i + 1)));
                }
                all.add(new MatrixPlan(Kind.FAULTS, form, versions.subList(i, i + 1)));
            }
            // etcd goes from each minor version only to the next one.
            all.add(new MatrixPlan(Kind.UPGRADE, form, versions));
        }
        return all;
    }

    /** {@code faults/alone/3.5.30+3.6.16}, or {@code upgrade/beside}. */
    @Override
    public String toString() {
        String name = kind.name().toLowerCase(Locale.ROOT) + (form == Topology.Form.ONE_RELAY ? "/alone" : "/beside");
        return kind == Kind.UPGRADE ? name : name + "/" + String.join("+", versions);
    }
}
