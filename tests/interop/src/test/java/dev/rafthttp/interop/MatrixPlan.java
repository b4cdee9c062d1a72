package dev.rafthttp.interop;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * One test case of {@link VersionMatrixIT}.
 *
 * @param versions a single etcd version, two consecutive versions, or all versions, sorted oldest first
 */
record MatrixPlan(Kind kind, Topology.Form form, List<String> versions) {
    private static final List<Topology.Form> FORMS = List.of(Topology.Form.ONE_RELAY, Topology.Form.RELAY_EACH);

    /** The scenario to run. */
    enum Kind {
        /** Covers faults, membership changes, leases and a large snapshot, possibly in a mixed-version cluster. */
        FAULTS,
        /** A rolling upgrade through all versions, followed by a downgrade by one version. */
        UPGRADE
    }

    /** Returns all test cases for the given versions, which must be sorted oldest first. */
    static List<MatrixPlan> all(List<String> versions) {
        List<MatrixPlan> all = new ArrayList<>();
        for (Topology.Form form : FORMS) {
            for (int i = 0; i < versions.size(); i++) {
                if (i > 0) {
                    all.add(new MatrixPlan(Kind.FAULTS, form, versions.subList(i - 1, i + 1)));
                }
                all.add(new MatrixPlan(Kind.FAULTS, form, versions.subList(i, i + 1)));
            }
            // Upgrade through every version, because etcd cannot skip a minor version.
            all.add(new MatrixPlan(Kind.UPGRADE, form, versions));
        }
        return all;
    }

    /** Returns a name such as {@code faults/alone/3.5.30+3.6.16} or {@code upgrade/beside}. */
    @Override
    public String toString() {
        String name = kind.name().toLowerCase(Locale.ROOT) + (form == Topology.Form.ONE_RELAY ? "/alone" : "/beside");
        return kind == Kind.UPGRADE ? name : name + "/" + String.join("+", versions);
    }
}
