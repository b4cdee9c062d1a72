package dev.rafthttp.safety;

import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.MessageType;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Checks state machine safety: every report for an index has the same digest. Guarded by the checker's lock. */
final class AppliedDigests {
    /** About 10 MB of SHA-256 digests. A member that lags further behind is not compared. */
    static final int MAX_INDEXES = 1 << 16;

    private final NavigableMap<Long, Report> first = new TreeMap<>(Long::compareUnsigned);
    private final Violations violations;
    private final Coverage coverage;

    private record Report(long member, String digest, long timeMillis) {
        Observation toObservation(String entry) {
            return new Seen(timeMillis, MessageType.MsgStorageApplyResp, member, member, 0)
                    .toObservation("applied " + entry + " with digest " + digest);
        }
    }

    AppliedDigests(Violations violations, Coverage coverage) {
        this.violations = violations;
        this.coverage = coverage;
    }

    void check(MemberId member, long index, String digest, long timeMillis) {
        Report report = new Report(member.value(), digest, timeMillis);
        Report known = first.putIfAbsent(index, report);
        if (known == null) {
            if (first.size() > MAX_INDEXES) {
                first.pollFirstEntry();
            }
            return;
        }
        coverage.evaluated(SafetyProperty.STATE_MACHINE_SAFETY);
        if (!known.digest.equals(digest)) {
            String entry = "entry " + Long.toUnsignedString(index);
            String subject = known.member == member.value()
                    ? "member " + member
                    : "members " + new MemberId(known.member) + " and " + member;
            violations.add(
                    SafetyProperty.STATE_MACHINE_SAFETY,
                    0,
                    member.value(),
                    subject + " applied " + entry + " with different digests (Raft paper, figure 3)",
                    known.toObservation(entry),
                    report.toObservation(entry));
        }
    }
}
