package dev.rafthttp.admin.nemesis;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgPreVoteResp;
import static dev.rafthttp.raftpb.MessageType.MsgVote;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.faults.FaultAction;
import dev.rafthttp.admin.faults.FaultRule;
import dev.rafthttp.admin.nemesis.ClusterView.Campaign;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The faults of the nemesis. Each step begins in a healthy cluster, and the run heals the network after it. Times are
 * multiples of the measured election timeout. Only {@link #ISOLATED_LEADER} demands progress, because a correct Raft
 * may stall under the other faults. A step that does not bring about its situation is marked in the report.
 */
public enum Step {
    /** The others elect a leader, while the old one still accepts writes. The first step by default. */
    ISOLATED_LEADER {
        @Override
        void apply(Run run) throws RunFailure {
            run.note("isolate leader %s", run.leader());
            run.isolate(run.leader());
            run.goal(run.requireFailover(), "the other running members are no majority");
            run.pause(0.5);
        }
    },

    /** Vote requests are held until two candidates have asked for the same term, and then arrive together. */
    SPLIT_VOTE {
        @Override
        void apply(Run run) throws RunFailure {
            run.note("isolate leader %s, and hold vote requests until two members compete", run.leader());
            // A follower that has just caught up still lacks the latest entries, and would not win a pre-vote.
            run.pause(0.5);
            run.isolate(run.leader(), hold(MsgVote, MsgPreVote, MsgPreVoteResp));
            for (int attempt = 0; attempt < 4; attempt++) {
                run.await(() -> hasRivals(run.campaignsOf(run.followers()), any -> true), 4);
                if (hasRivals(run.campaignsOf(run.followers()), type -> type == MsgVote)) {
                    break;
                }
                // Both must grant the other's pre-vote before either learns that it may become a candidate.
                run.release();
                run.pause(0.5);
                run.release();
            }
            run.goal(hasRivals(run.campaignsOf(run.followers()), type -> type == MsgVote), "no two members competed");
            run.isolate(run.leader());
            run.release();
            run.awaitNewLeader(ELECTION);
        }

        private boolean hasRivals(List<Campaign> campaigns, Predicate<MessageType> types) {
            List<Campaign> matching =
                    campaigns.stream().filter(each -> types.test(each.type())).toList();
            return matching.stream().distinct().count() < matching.size();
        }
    },

    /** A follower misses entries, and is then the only member whose vote requests arrive. */
    STALE_CANDIDATE {
        @Override
        void apply(Run run) throws RunFailure {
            MemberId stale = run.anyFollower();
            run.note(
                    "let %s fall behind, then isolate leader %s, and let only %s campaign", stale, run.leader(), stale);
            run.isolate(stale);
            run.pause(1);
            run.goal(run.isBehind(stale), "it missed no entry");
            campaignAlone(run, stale, run.leader());
            run.isolate(run.leader());
            run.awaitNewLeader(ELECTION);
        }
    },

    /** A former leader, whose log ends with uncommitted entries, is the only member whose vote requests arrive. */
    DEPOSED_LEADER {
        @Override
        void apply(Run run) throws RunFailure {
            MemberId old = run.leader();
            run.note(
                    "isolate leader %s until its successor commits, then isolate that, and let only %s campaign",
                    old, old);
            run.isolate(old);
            run.goal(
                    run.awaitLeader(leader -> !leader.id().equals(old) && leader.hasCommitted(), ELECTION),
                    "no successor committed");
            MemberId successor = run.currentLeader().id();
            campaignAlone(run, old, successor);
            run.isolate(successor);
            run.await(() -> !run.currentLeader().id().equals(successor), ELECTION);
        }
    },

    /** One member can only send, or only receive. */
    ONE_WAY_PARTITION {
        @Override
        void apply(Run run) throws RunFailure {
            boolean isLeader = run.random().nextInt(3) > 0;
            boolean isOutbound = run.random().nextBoolean();
            MemberId member = isLeader ? run.leader() : run.anyFollower();
            run.note("drop all messages " + (isOutbound ? "from" : "to") + (isLeader ? " leader %s" : " %s"), member);
            run.setRules(isOutbound ? drop().from(member) : drop().to(member));
            run.awaitNewLeader(3);
        }
    },

    /** Two halves of the cluster are connected only through one member, so each can have a majority. */
    BRIDGE_PARTITION {
        @Override
        void apply(Run run) throws RunFailure {
            MemberId bridge = run.anyFollower();
            List<MemberId> rest = run.followers().stream()
                    .filter(each -> !each.equals(bridge))
                    .toList();
            List<MemberId> far = rest.subList(rest.size() / 2, rest.size());
            run.note("cut leader %s off from half the cluster, except through %s", run.leader(), bridge);
            List<FaultRule> rules = new ArrayList<>();
            for (MemberId member : far) {
                for (MemberId other : run.members()) {
                    if (!far.contains(other) && !other.equals(bridge)) {
                        rules.add(drop().from(member).to(other));
                        rules.add(drop().from(other).to(member));
                    }
                }
            }
            run.setRules(rules.toArray(FaultRule[]::new));
            run.goal(!far.isEmpty(), "too few members are running");
            run.pause(3);
        }
    },

    /** A leader's requests and responses arrive in a later term, under another leader or under the same one. */
    OLD_MESSAGES {
        @Override
        void apply(Run run) throws RunFailure {
            MemberId old = run.leader();
            boolean returns = run.random().nextBoolean();
            run.note(
                    "hold the messages from and to leader %s until " + (returns ? "it leads again" : "another leads"),
                    old);
            run.setRules(hold().to(old));
            run.pause(0.25);
            run.setRules(hold().to(old), hold().from(old));
            run.goal(run.awaitNewLeader(ELECTION), "no other leader was elected");
            run.setRules();
            if (returns && run.hasNewLeader()) {
                run.awaitRecovery(ELECTION);
                MemberId interim = run.currentLeader().id();
                campaignAlone(run, old, interim);
                run.goal(!run.hasNewLeader(), "it was not elected again");
            }
        }
    },

    /** A follower misses entries, and must catch up from the log or a snapshot. */
    LAGGING_FOLLOWER {
        @Override
        void apply(Run run) throws RunFailure {
            MemberId follower = run.anyFollower();
            run.note("isolate follower %s", follower);
            run.isolate(follower);
            run.pause(3);
            run.goal(run.isBehind(follower), "it missed no entry");
        }
    },

    /** Each new leader is replaced before its entries arrive anywhere, so the logs diverge in several terms. */
    REPEATED_ELECTIONS {
        @Override
        void apply(Run run) throws RunFailure {
            run.note("starting with %s, drop all appends while three leaders are elected in turn", run.leader());
            for (int i = 0; i < 3; i++) {
                long term = run.currentLeader().term();
                run.isolate(run.currentLeader().id(), drop(MsgApp));
                run.goal(run.await(() -> run.currentLeader().term() > term, ELECTION), "fewer leaders were elected");
            }
        }
    },

    /** Messages are lost, duplicated and reordered during an election. */
    UNRELIABLE_NETWORK {
        @Override
        void apply(Run run) throws RunFailure {
            run.note("lose, duplicate and delay messages, then isolate leader %s", run.leader());
            FaultRule[] rules = {
                drop().withProbability(0.1),
                FaultRule.of(FaultAction.DUPLICATE).withProbability(0.3),
                FaultRule.of(FaultAction.DELAY).withProbability(0.3).withDelay(Duration.ofMillis(1), run.time(0.25))
            };
            run.setRules(rules);
            run.pause(1);
            run.isolate(run.leader(), rules);
            run.goal(run.awaitNewLeader(ELECTION), "no other leader was elected");
        }
    };

    /** Enough election timeouts for several split votes in a row. */
    private static final int ELECTION = 8;

    abstract void apply(Run run) throws RunFailure;

    /** Isolates a member, and drops all vote requests but a candidate's, until it leads or has been rejected. */
    private static void campaignAlone(Run run, MemberId candidate, MemberId isolated) throws RunFailure {
        List<MemberId> others = run.members().stream()
                .filter(each -> !each.equals(candidate) && !each.equals(isolated))
                .toList();
        run.isolate(
                isolated, others.stream().map(drop(MsgVote, MsgPreVote)::from).toArray(FaultRule[]::new));
        long term = run.currentLeader().term();
        // A member may ignore candidates until its own election timeout has expired.
        run.await(
                () -> run.campaignsOf(others).size() == others.size()
                        || run.currentLeader().term() > term,
                3);
        run.awaitLeader(leader -> leader.id().equals(candidate) && leader.term() > term, 2.5);
        run.goal(!run.campaignsOf(List.of(candidate)).isEmpty(), "it did not campaign");
    }

    private static FaultRule drop(MessageType... types) {
        return FaultRule.of(FaultAction.DROP, types);
    }

    /** Keeps messages until the run releases them. */
    private static FaultRule hold(MessageType... types) {
        return FaultRule.of(FaultAction.DELAY, types).withDelay(FaultRule.MAX_DELAY, Duration.ZERO);
    }

    /**
     * Returns the step with a name such as {@code split-vote}.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Step ofLabel(String label) {
        List<String> labels = Stream.of(values()).map(Step::label).toList();
        if (!labels.contains(label)) {
            throw new IllegalArgumentException(
                    "unknown step " + label + " (supported: " + String.join(", ", labels) + ")");
        }
        return values()[labels.indexOf(label)];
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
