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
 * Checks etcd's logs for unexpected warnings during a scenario. A warning is expected if the scenario explicitly allows
 * it, or if it concerns a disrupted member and etcd would also log it without relays.
 */
final class LogAudit {
    private final EtcdCluster cluster;
    private final long initialStreamTimeouts;
    private final long initialRequestTimeouts;
    private final Instant since = Instant.now();
    private final Map<String, EtcdMember> audited = new LinkedHashMap<>();
    private final ExpectedWarnings expectedWarnings = new ExpectedWarnings();

    LogAudit(EtcdCluster cluster) {
        this.cluster = cluster;
        cluster.members().forEach(member -> audited.put(member.name(), member));
        initialStreamTimeouts = cluster.streamTimeouts();
        initialRequestTimeouts = requestTimeouts();
    }

    /** Declares that the scenario is about to disrupt a member or its connections. */
    void markDisrupted(EtcdMember member) {
        audited.put(member.name(), member);
        expectedWarnings.markDisrupted(member.name(), cluster.idOf(member));
    }

    /** Allows matching lines from any member. Use only for lines that also occur without relays. */
    void allow(String linePattern) {
        expectedWarnings.allow(linePattern);
    }

    /** Allows matching lines from the given member only. */
    void allowFrom(EtcdMember member, String linePattern) {
        expectedWarnings.allowFrom(member.name(), linePattern);
    }

    /** Returns the lines that all audited members have logged since the scenario started. */
    List<LogScan.Line> lines() {
        return audited.values().stream()
                .flatMap(member -> LogScan.lines(member.name(), member.log(), since).stream())
                .toList();
    }

    void assertNoUnexpectedWarnings() {
        if (cluster.streamTimeouts() > initialStreamTimeouts) {
            // A relay that is starved of CPU can time out its streams. To etcd, this looks like a relay crash.
            cluster.members().forEach(this::markDisrupted);
        }
        if (requestTimeouts() > initialRequestTimeouts) {
            allow("failed to (get cluster response|get version|reach the peer URL).*EOF");
        }
        Set<LogScan.Line> unexpected = new LinkedHashSet<>();
        for (LogScan.Line line : lines()) {
            if (line.isSuspicious() && !expectedWarnings.matches(line)) {
                unexpected.add(line);
            }
        }
        assertThat(unexpected)
                .as(() -> "unexpected etcd log lines (disrupted members: %s)%n%s%n"
                        .formatted(expectedWarnings.disrupted(), relayWarnings()))
                .isEmpty();
    }

    private long requestTimeouts() {
        return cluster.topology().relays().stream()
                .mapToLong(Relay::requestTimeouts)
                .sum();
    }

    private String relayWarnings() {
        return cluster.topology().relays().stream().map(Relay::lastWarnings).collect(Collectors.joining("\n"));
    }
}
