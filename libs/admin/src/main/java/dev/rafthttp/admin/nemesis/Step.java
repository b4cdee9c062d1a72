package dev.rafthttp.admin.nemesis;

import static dev.rafthttp.admin.nemesis.Rule.drop;
import static dev.rafthttp.admin.nemesis.Rule.hold;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.nemesis.ClusterView.Campaign;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/**
 * The faults of the nemesis. Each step begins in a healthy cluster, and the run heals the network after it. Times are
 * multiples of the measured election timeout. A wait that times out is no failure, because the test may have stopped a node.
 */
enum Step {
    /** The others elect a leader, while the old one still accepts writes. Always the first step. */
    ISOLATED_LEADER {
        @Override
        void apply(Run run) throws InterruptedException {
            run.note("isolate leader %s", run.leader());
            run.isolate(run.leader());
            run.measureElectionTimeout();
            run.awaitLeader(run.followers()::contains, ELECTION);
            run.pause(0.5);
        }
    },

    /** Vote requests are held until two candidates have asked for the same term, and then arrive together. */
    SPLIT_VOTE {
        @Override
        void apply(Run run) throws InterruptedException {
            run.note("isolate leader %s, and hold vote requests until two members compete", run.leader());
            // A follower that has just caught up still lacks the latest entries, and would not win a pre-vote.
            run.pause(0.5);
            run.isolate(run.leader());
            run.add(hold().votes(), hold().with("types", MessageType.MsgPreVoteResp));
            for (int attempt = 0; attempt < 4; attempt++) {
                run.await(() -> hasRivals(run.campaignsOf(run.followers()), any -> true), 4);
                if (hasRivals(run.campaignsOf(run.followers()), type -> type == MessageType.MsgVote)) {
                    break;
                }
                // Both must grant the other's pre-vote before either learns that it may become a candidate.
                run.release();
                run.pause(0.5);
                run.release();
            }
            run.clear();
            run.isolate(run.leader());
            run.release();
            run.awaitLeader(run.followers()::contains, ELECTION);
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
        void apply(Run run) throws InterruptedException {
            MemberId stale = run.anyFollower();
            run.note(
                    "let %s fall behind, then isolate leader %s, and let only %s campaign", stale, run.leader(), stale);
            run.isolate(stale);
            run.pause(1);
            run.clear();
            run.isolate(run.leader());
            campaignAlone(run, stale, run.leader());
            run.clear();
            run.isolate(run.leader());
            run.awaitLeader(run.followers()::contains, ELECTION);
        }
    },

    /** A former leader, whose log ends with uncommitted entries, is the only member whose vote requests arrive. */
    DEPOSED_LEADER {
        @Override
        void apply(Run run) throws InterruptedException {
            MemberId old = run.leader();
            run.note(
                    "isolate leader %s until its successor commits, then isolate that, and let only %s campaign",
                    old, old);
            run.isolate(old);
            run.await(() -> run.hasNewLeader() && run.hasCommitted(), ELECTION);
            MemberId successor = run.currentLeader();
            run.clear();
            run.isolate(successor);
            campaignAlone(run, old, successor);
            run.clear();
            run.isolate(successor);
            run.await(() -> !run.currentLeader().equals(successor), ELECTION);
        }
    },

    /** One member can only send, or only receive. */
    ONE_WAY_PARTITION {
        @Override
        void apply(Run run) throws InterruptedException {
            boolean isLeader = run.random().nextInt(3) > 0;
            boolean isOutbound = run.random().nextBoolean();
            MemberId member = isLeader ? run.leader() : run.anyFollower();
            run.note("drop all messages " + (isOutbound ? "from" : "to") + (isLeader ? " leader %s" : " %s"), member);
            run.add(isOutbound ? drop().from(member) : drop().to(member));
            run.awaitLeader(run.followers()::contains, 3);
        }
    },

    /** Two halves of the cluster are connected only through one member, so each can have a majority. */
    BRIDGE_PARTITION {
        @Override
        void apply(Run run) throws InterruptedException {
            MemberId bridge = run.anyFollower();
            List<MemberId> rest = run.followers().stream()
                    .filter(each -> !each.equals(bridge))
                    .toList();
            List<MemberId> far = rest.subList(rest.size() / 2, rest.size());
            run.note("cut leader %s off from half the cluster, except through %s", run.leader(), bridge);
            for (MemberId member : far) {
                for (MemberId other : run.members()) {
                    if (!far.contains(other) && !other.equals(bridge)) {
                        run.add(
                                drop().from(member).to(other),
                                drop().from(other).to(member));
                    }
                }
            }
            run.pause(3);
        }
    },

    /** A leader's requests and responses arrive in a later term, under another leader or under the same one. */
    OLD_MESSAGES {
        @Override
        void apply(Run run) throws InterruptedException {
            MemberId old = run.leader();
            boolean returns = run.random().nextBoolean();
            run.note(
                    "hold the messages from and to leader %s until " + (returns ? "it leads again" : "another leads"),
                    old);
            run.add(hold().to(old));
            run.pause(0.25);
            run.add(hold().from(old));
            run.awaitLeader(run.followers()::contains, ELECTION);
            run.clear();
            if (returns && run.hasNewLeader()) {
                run.awaitCaughtUp(ELECTION);
                MemberId interim = run.currentLeader();
                run.isolate(interim);
                campaignAlone(run, old, interim);
            }
        }
    },

    /** A follower misses entries, and must catch up from the log or a snapshot. */
    LAGGING_FOLLOWER {
        @Override
        void apply(Run run) throws InterruptedException {
            MemberId follower = run.anyFollower();
            run.note("isolate follower %s", follower);
            run.isolate(follower);
            run.pause(3);
        }
    },

    /** Each new leader is replaced before its entries arrive anywhere, so the logs diverge in several terms. */
    REPEATED_ELECTIONS {
        @Override
        void apply(Run run) throws InterruptedException {
            run.note("starting with %s, drop all appends while three leaders are elected in turn", run.leader());
            for (int i = 0; i < 3; i++) {
                long term = run.currentTerm();
                run.clear();
                run.isolate(run.currentLeader());
                run.add(drop().with("types", MessageType.MsgApp));
                run.await(() -> run.currentTerm() > term, ELECTION);
            }
        }
    },

    /** Messages are lost, duplicated and reordered during an election. */
    UNRELIABLE_NETWORK {
        @Override
        void apply(Run run) throws InterruptedException {
            run.note("lose, duplicate and delay messages, then isolate leader %s", run.leader());
            Rule[] rules = {
                drop().with("probability", 0.1),
                Rule.of("duplicate").with("probability", 0.3),
                Rule.of("delay").with("probability", 0.3).with("delay", "1ms").with("jitter", run.time(0.25))
            };
            run.add(rules);
            run.pause(1);
            run.clear();
            run.isolate(run.leader());
            run.add(rules);
            run.awaitLeader(run.followers()::contains, ELECTION);
        }
    };

    /** Enough election timeouts for several split votes in a row. */
    private static final int ELECTION = 8;

    abstract void apply(Run run) throws InterruptedException;

    /** Drops the vote requests of all but one member, until that member leads or has clearly been rejected. */
    private static void campaignAlone(Run run, MemberId candidate, MemberId isolated) throws InterruptedException {
        List<MemberId> others = run.members().stream()
                .filter(each -> !each.equals(candidate) && !each.equals(isolated))
                .toList();
        others.forEach(other -> run.add(drop().votes().from(other)));
        long term = run.currentTerm();
        // A member may ignore candidates until its own election timeout has expired.
        run.await(() -> run.campaignsOf(others).size() == others.size() || run.currentTerm() > term, 3);
        run.awaitLeader(leader -> leader.equals(candidate) && run.currentTerm() > term, 2.5);
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
