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
 * Checks etcd's logs for unexpected warnings during a scenario. A warning is expected if the scenario declares it, or
 * if it concerns a disrupted member and also occurs in a cluster without relays.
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

    /** Declares that the scenario is about to disrupt a member or its connections. */
    void breaks(EtcdMember member) {
        audited.put(member.name(), member);
        explanations.breaks(member.name(), cluster.idOf(member));
    }

    /** Allows matching lines from any member. Use only for lines that also occur without relays. */
    void expects(String linePattern) {
        explanations.expects(linePattern);
    }

    /** Allows matching lines from the given member only. */
    void expectsOf(EtcdMember member, String linePattern) {
        explanations.expectsOf(member.name(), linePattern);
    }

    /** Returns the lines that all audited members have logged since the scenario started. */
    List<LogScan.Line> lines() {
        return audited.values().stream()
                .flatMap(member -> LogScan.lines(member.name(), member.log(), since).stream())
                .toList();
    }

    void assertAllExplained() {
        if (cluster.silentStreams() > silentBefore) {
            // A relay that is starved of CPU for a second times out, which looks like a relay crash to etcd.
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
