package dev.rafthttp.admin.raft;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.LogText;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Sums up won elections, whose number is unbounded with many groups. Not thread-safe. */
final class Succession {
    private final Map<MemberId, Integer> leaders = new TreeMap<>();
    private int elections;
    private Optional<Double> longestSeconds = Optional.empty();

    /** @param seconds how long the group had no leader, if that is known */
    void add(MemberId winner, Optional<Double> seconds) {
        elections++;
        if (leaders.size() < ObservedGroup.MAX_MEMBERS || leaders.containsKey(winner)) {
            leaders.merge(winner, 1, Integer::sum);
        }
        if (seconds.orElse(-1.0) > longestSeconds.orElse(-1.0)) {
            longestSeconds = seconds;
        }
    }

    int elections() {
        return elections;
    }

    RaftStatus.Takeover status() {
        return new RaftStatus.Takeover(new TreeMap<>(leaders), longestSeconds);
    }

    /** Returns a sentence such as "c took over after 170 ms". */
    String describe(Function<MemberId, String> names) {
        String winners = leaders.entrySet().stream()
                .map(each -> names.apply(each.getKey()) + " took over"
                        + (elections == 1 ? "" : " " + LogText.count(each.getValue(), "group")))
                .collect(Collectors.joining(" and "));
        return winners
                + longestSeconds
                        .map(seconds -> (elections == 1 ? " after " : " within ") + LogText.duration(seconds))
                        .orElse("");
    }
}
