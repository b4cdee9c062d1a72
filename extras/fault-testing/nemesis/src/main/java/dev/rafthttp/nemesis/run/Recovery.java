package dev.rafthttp.nemesis.run;

import dev.rafthttp.MemberId;
import dev.rafthttp.nemesis.run.ClusterView.Leader;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a cluster works again, and otherwise says what is missing. It works when a leader has committed a new
 * entry, and all members have acknowledged it. The first entry of a term does not count, because many leaders append
 * that one without any client. An instance serves one wait, and is confined to the run's thread.
 */
final class Recovery {
    static final String ENTRY_RULE = "each needs a Term, and an Index that continues the Index of its MsgApp";

    private final ClusterView view;
    private final Roster roster;

    /** The current leader, as this wait first saw it. Later entries are new. */
    private @Nullable Leader baseline;

    /** @param isInconclusive whether the cause may be the test rather than the cluster */
    record Obstacle(String description, boolean isInconclusive) {}

    Recovery(ClusterView view, Roster roster) {
        this.view = view;
        this.roster = roster;
    }

    /**
     * Returns what keeps the cluster from having recovered, or empty if it has.
     *
     * @param leader the view's current leader, or null if there is none
     */
    Optional<Obstacle> obstacle(@Nullable Leader leader) {
        if (leader == null) {
            return view.hasSeenRaft()
                    ? failure("no leader has been elected")
                    : inconclusive("no node has sent a vote request, an append or a heartbeat that can be checked");
        }
        if (baseline == null || !baseline.isSameAs(leader)) {
            baseline = leader;
        }
        long index = Math.max(baseline.lastIndex(), leader.firstIndex()) + 1;
        List<MemberId> peers = roster.peersOf(leader);
        if (leader.following().isEmpty() && leader.rejecting().isEmpty()) {
            return failure("no member responds to " + roster.describe(leader) + ", and no other has been elected");
        }
        List<MemberId> followers = peers.stream().filter(roster::isRequired).toList();
        // Ask for the older entries first. A leader may send nothing new to a follower that lacks them.
        return lagging(leader, followers, Math.min(index, leader.lastIndex()))
                .or(() -> uncommitted(leader, index))
                .or(() -> roster.disconnected().stream()
                        .findFirst()
                        .flatMap(member -> failure(roster.name(member) + " is not running")));
    }

    /** Returns what keeps the followers of an isolated leader from having elected another that has committed. */
    Optional<Obstacle> obstacleToFailover(Leader isolated) {
        Leader leader =
                view.leader().filter(each -> !each.id().equals(isolated.id())).orElse(null);
        if (leader == null) {
            return failure("the majority has elected no leader");
        }
        return uncommitted(leader, Math.max(1, leader.firstIndex()));
    }

    private Optional<Obstacle> lagging(Leader leader, List<MemberId> followers, long index) {
        return followers.stream()
                .filter(member ->
                        !leader.following().contains(member) || leader.matched().getOrDefault(member, 0L) < index)
                .findFirst()
                .flatMap(member -> failure(roster.name(member) + " " + explain(leader, member, index)));
    }

    private String explain(Leader leader, MemberId follower, long index) {
        Long term = leader.rejecting().get(follower);
        if (!roster.isRunning(follower)) {
            return "is not running";
        }
        if (term != null) {
            return term == leader.term()
                    ? "rejects the appends of " + roster.describe(leader)
                    : "responds to " + roster.describe(leader) + " with term " + term;
        }
        if (!leader.following().contains(follower)) {
            return "does not follow " + roster.describe(leader);
        }
        return "has acknowledged entry " + leader.matched().getOrDefault(follower, 0L) + ", but not entry " + index
                + " of " + roster.describe(leader);
    }

    private Optional<Obstacle> uncommitted(Leader leader, long index) {
        if (leader.firstIndex() == 0 && leader.hasSentUnreadable()) {
            return inconclusive(
                    "the checker cannot read the entries of " + roster.describe(leader) + "; " + ENTRY_RULE);
        }
        if (leader.commit() >= index
                && leader.lastIndex() >= index
                && !leader.following().isEmpty()) {
            return Optional.empty();
        }
        if (roster.isTooLong(leader.silence())) {
            return failure(roster.describe(leader) + " has sent nothing for "
                    + leader.silence().toMillis() + " ms, and no other has been elected");
        }
        if (leader.lastIndex() < index && !leader.following().isEmpty()) {
            return inconclusive(roster.describe(leader) + " has appended no new entry"
                    + (leader.hasSentUnreadable() ? " that the checker can read" : "")
                    + "; either the test does not write to it, or it rejects writes");
        }
        Optional<MemberId> rejecting =
                leader.rejecting().keySet().stream().sorted().findFirst();
        if (rejecting.isPresent()) {
            return failure(roster.name(rejecting.get()) + " " + explain(leader, rejecting.get(), index));
        }
        if (leader.following().isEmpty()) {
            return failure("no member responds to " + roster.describe(leader));
        }
        return failure(
                roster.describe(leader) + " has committed entry " + leader.commit() + ", but not entry " + index);
    }

    private static Optional<Obstacle> failure(String description) {
        return Optional.of(new Obstacle(description, false));
    }

    private static Optional<Obstacle> inconclusive(String description) {
        return Optional.of(new Obstacle(description, true));
    }
}
