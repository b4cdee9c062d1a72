package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftNode;
import io.microraft.report.RaftNodeReport.RaftNodeReportReason;
import java.util.Optional;
import java.util.stream.Stream;

/** Rejects the versions of MicroRaft whose private classes this package was not written for. */
final class MicroRaftVersion {
    private static final String SUPPORTED = "0.9";
    private static final String REMEDY = "; make your build select io.microraft:microraft " + SUPPORTED;

    private MicroRaftVersion() {}

    /** @throws IllegalStateException if MicroRaft has another minor version */
    static void check() {
        // The older jars state no version, so look for a constant that 0.9 added.
        if (Stream.of(RaftNodeReportReason.values()).map(Enum::name).noneMatch("FATAL_FAILURE"::equals)) {
            throw new IllegalStateException("cannot run on a MicroRaft older than " + SUPPORTED
                    + ", which can lose acknowledged writes" + REMEDY);
        }
        statedVersion()
                .filter(version -> !(version + ".").startsWith(SUPPORTED + "."))
                .ifPresent(version -> {
                    throw new IllegalStateException("cannot run on MicroRaft " + version
                            + ", because the adapter depends on the private classes of " + SUPPORTED + REMEDY);
                });
    }

    /** Returns empty for a shaded jar, which states the application's version. */
    private static Optional<String> statedVersion() {
        Module module = RaftNode.class.getModule();
        if (module.isNamed()) {
            return module.getName().endsWith("microraft")
                    ? module.getDescriptor().rawVersion()
                    : Optional.empty();
        }
        Package jar = RaftNode.class.getPackage();
        return Optional.ofNullable(jar.getImplementationVersion())
                .filter(version -> "microraft".equals(jar.getImplementationTitle()));
    }
}
