package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Holds etcd's own view of a scenario to what the scenario did: a suspicious line is explained only if it is about a
 * member that the scenario broke, and if a direct cluster says the same of a broken member.
 */
final class LogAudit {
    private final EtcdCluster cluster;
    private final long silentBefore;
    private final long lateBefore;
    private final Instant since = Instant.now();
    private final Map<String, EtcdMember> audited = new LinkedHashMap<>();
    private final Explanations explanations = new Explanations();

    LogAudit(EtcdCluster cluster) {
        this.cluster = cluster;
        cluster.members().forEach(member -> audited.put(member.name(), member));
        silentBefore = cluster.silentStreams();
        lateBefore = lateRequests();
    }

    /** Says that the scenario is about to break this member, or the way to it. */
    void breaks(EtcdMember member) {
        audited.put(member.name(), member);
        explanations.breaks(member.name(), cluster.idOf(member));
    }

    /** Says that the scenario makes members say this, as it does in a direct cluster. */
    void expects(String linePattern) {
        explanations.expects(linePattern);
    }

    /** Says that the scenario makes this member say this, and no other. */
    void expectsOf(EtcdMember member, String linePattern) {
        explanations.expectsOf(member.name(), linePattern);
    }

    /** The lines since the scenario's beginning, of all who took part. */
    List<LogScan.Line> lines() {
        return audited.values().stream()
                .flatMap(member -> LogScan.lines(member.name(), member.log(), since).stream())
                .toList();
    }

    void assertAllExplained() {
        if (cluster.silentStreams() > silentBefore) {
            // A relay that gets no processor for a second counts as dead. Its member loses connections as if the relay
            // were killed.
            cluster.members().forEach(this::breaks);
        }
        if (lateRequests() > lateBefore) {
            expects("failed to (get cluster response|get version|reach the peer URL).*EOF");
        }
        Set<LogScan.Line> unexplained = new LinkedHashSet<>();
        for (LogScan.Line line : lines()) {
            if (line.isSuspicious() && !explanations.hold(line)) {
                unexplained.add(line);
            }
        }
        assertThat(unexplained)
                .as(() -> "suspicious lines in etcd's logs that breaking %s does not explain%n%s%n"
                        .formatted(explanations.broken(), warningsOfRelays()))
                .isEmpty();
    }

    private long lateRequests() {
        return cluster.topology().relays().stream()
                .mapToLong(Relay::lateRequests)
                .sum();
    }

    private String warningsOfRelays() {
        return cluster.topology().relays().stream().map(Relay::lastWarnings).collect(Collectors.joining("\n"));
    }
}
