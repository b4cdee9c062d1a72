package dev.rafthttp.interop;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The suspicious etcd log lines that a scenario is expected to cause. */
final class ExpectedWarnings {
    /**
     * Matches the messages that etcd logs when a member is killed, restored or removed, even if no relay is involved.
     */
    private static final Pattern DISRUPTION_MESSAGES =
            Pattern.compile("^(lost|closed|stopped|established) TCP streaming connection"
                    + "|^peer became inactive|^prober detected unhealthy status"
                    + "|^failed to reach the peer URL|^failed to get version"
                    // A member that starts on a busy machine is slow to accept connections, so dials time out.
                    + "|^dropped internal Raft message since sending buffer is full|^rejected connection"
                    // A restarted member's first proposal can time out if the proposal is already included in the
                    // snapshot that the member receives.
                    + "|^failed to publish local member to cluster through raft"
                    // The member received a snapshot and has since created a newer one.
                    + "|^found orphaned .snap.db file"
                    // The member was killed while writing a snapshot.
                    + "|^failed to unmarshal snappb.Snapshot|^failed to read a snap file|^renamed to a broken snap file"
                    // Since 3.6, a restarted member replays a URL update that is already in its database.
                    + "|^ignored already updated member"
                    // Since 3.6, a new member tries to read the schema version while its database is still empty.
                    + "|^Failed to detect schema version|^failed to update storage version");

    /** IDs of the members that the scenario disrupted, keyed by name. */
    private final Map<String, String> disrupted = new LinkedHashMap<>();

    private final List<Predicate<LogScan.Line>> alsoExpected = new ArrayList<>();

    /** Records that the scenario disrupts a member or its connections. */
    void markDisrupted(String member, String id) {
        disrupted.put(member, id);
    }

    Set<String> disrupted() {
        return disrupted.keySet();
    }

    /** Allows matching lines from any member. */
    void allow(String linePattern) {
        Pattern expected = Pattern.compile(linePattern);
        alsoExpected.add(line -> expected.matcher(line.text()).find());
    }

    /** Allows matching lines from the given member only. */
    void allowFrom(String member, String linePattern) {
        Pattern expected = Pattern.compile(linePattern);
        alsoExpected.add(line ->
                line.member().equals(member) && expected.matcher(line.text()).find());
    }

    /** Returns whether the line is expected in this scenario. */
    boolean matches(LogScan.Line line) {
        return mentionsDisruptedMember(line)
                        && DISRUPTION_MESSAGES.matcher(line.message()).find()
                || alsoExpected.stream().anyMatch(predicate -> predicate.test(line));
    }

    private boolean mentionsDisruptedMember(LogScan.Line line) {
        return disrupted.containsKey(line.member())
                || disrupted.values().stream().anyMatch(id -> line.text().contains(id));
    }
}
