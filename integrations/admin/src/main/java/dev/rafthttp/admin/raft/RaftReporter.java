package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.raft.RaftStatus.Election;
import dev.rafthttp.admin.raft.RaftStatus.Outage;
import dev.rafthttp.internal.log.LogText;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes what a {@link RaftObserver} has learned: outages as events, and elections as events and log lines. The
 * transport logs outages itself. The reporter polls, because the observer runs on transport threads with locks held.
 *
 * <p>Thread-safe. Several callers may poll one reporter.
 */
public final class RaftReporter {
    /** Longer than the redial that shows why a stream was lost, so that an outage's first event usually has a cause. */
    public static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private static final Logger LOG = LoggerFactory.getLogger(RaftReporter.class);

    private final RaftObserver observer;
    private final EventLog.Buffer outageEvents;
    private final EventLog.Buffer electionEvents;

    @GuardedBy("this") private Set<List<?>> published = Set.of();

    private record OutageEvent(Outage outage) {}

    private record ElectionEvent(Election election) {}

    private record ElectionsEvent(int elections, RaftStatus.Takeover takeover) {}

    public RaftReporter(RaftObserver observer, EventLog events) {
        this.observer = observer;
        outageEvents = events.newBuffer();
        electionEvents = events.newBuffer();
    }

    /** Publishes what has changed since the last call. May block on the log. */
    public synchronized void poll(Function<MemberId, String> names) {
        Set<List<?>> current = new HashSet<>();
        List<Outage> newestFirst = observer.outagesOfConnectedMembers(names);
        for (int i = newestFirst.size() - 1; i >= 0; i--) {
            Outage outage = newestFirst.get(i);
            // The explanation is left out, because it also changes when a member is renamed.
            List<?> version =
                    List.of(outage.member(), outage.started(), outage.ended(), outage.cause(), outage.takeover());
            current.add(version);
            if (!published.contains(version)) {
                outageEvents.add("outage", new OutageEvent(outage));
            }
        }
        published = current;
        Timeline.Results results = observer.takeElectionResults();
        results.single().forEach(this::publish);
        results.summary().ifPresent(this::publish);
    }

    private void publish(Election won) {
        electionEvents.add("election", new ElectionEvent(won));
        Optional<MemberId> previous =
                won.previousLeader().filter(any -> !won.previousLeader().equals(won.winner()));
        LOG.info(
                "member {} {}{}{}, and leads term {}",
                won.winner().orElseThrow(),
                previous.map(member -> "took over from member " + member).orElse("won the election"),
                won.group().equals("0") ? "" : " in group " + won.group(),
                won.leaderlessSeconds()
                        .map(seconds -> " after " + LogText.duration(seconds))
                        .orElse(""),
                won.term());
    }

    private void publish(Succession summary) {
        electionEvents.add("elections", new ElectionsEvent(summary.elections(), summary.status()));
        LOG.info("{} elections: {}", summary.elections(), summary.describe(member -> "member " + member));
    }
}
