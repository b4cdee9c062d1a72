package dev.rafthttp.microraft;

import io.microraft.report.RaftNodeReport.RaftNodeReportReason;
import java.util.stream.Stream;

/** Rejects the versions of MicroRaft that can lose an acknowledged write. */
final class MicroRaftVersion {
    private MicroRaftVersion() {}

    /** @throws IllegalStateException if MicroRaft is older than 0.9 */
    static void check() {
        // Look for a constant that 0.9 added. A manifest cannot be trusted: those of the older jars have no version,
        // and that of a shaded jar has the application's.
        if (Stream.of(RaftNodeReportReason.values()).map(Enum::name).noneMatch("FATAL_FAILURE"::equals)) {
            throw new IllegalStateException("cannot run on a MicroRaft older than 0.9, which can lose acknowledged"
                    + " writes; make your build select io.microraft:microraft 0.9 or later");
        }
    }
}
