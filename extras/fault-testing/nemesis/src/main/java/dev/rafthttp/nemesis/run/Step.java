package dev.rafthttp.nemesis.run;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeatResp;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgPreVoteResp;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static dev.rafthttp.raftpb.MessageType.MsgVoteResp;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.faults.FaultAction;
import dev.rafthttp.nemesis.faults.FaultRule;
import dev.rafthttp.nemesis.run.ClusterView.Campaign;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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
                    run.await(
                            () -> run.currentLeader().lastIndex()
                                    > run.currentLeader().lastReplicated(),
                            1),
                    "it appended no entry in isolation");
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
            run.setRules(rules);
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
                // A leader would append a forwarded proposal twice, and adapters forward other requests too.
                FaultRule.of(
                                FaultAction.DUPLICATE,
                                MsgApp,
                                MsgAppResp,
                                MsgHeartbeat,
                                MsgHeartbeatResp,
                                MsgVote,
                                MsgVoteResp,
                                MsgPreVote,
                                MsgPreVoteResp)
                        .withProbability(0.3),
                FaultRule.of(FaultAction.DELAY).withProbability(0.3).withDelay(Duration.ofMillis(1), run.time(0.25))
            };
            run.setRules(rules);
            run.pause(1);
            run.isolate(run.leader(), rules);
            run.goal(run.awaitNewLeader(ELECTION), "no other leader was elected");
        }
    },

    /** A candidate receives the votes of an earlier term, and none of its current one. */
    LATE_VOTES {
        @Override
        void apply(Run run) throws RunFailure {
            run.note("isolate leader %s, and hold a candidate's votes until it has begun a later term", run.leader());
            run.isolate(run.leader(), hold(MsgVoteResp));
            run.capture(is(MsgVoteResp));
            run.await(() -> winningVote(run).isPresent(), ELECTION);
            RoutedMessage vote = winningVote(run).orElse(null);
            if (vote == null) {
                run.goal(false, "no candidate was granted enough votes");
                return;
            }
            MemberId candidate = new MemberId(vote.to());
            Stream<FaultRule> rivals = run.others(candidate).stream().map(drop(MsgPreVote)::from);
            run.isolate(
                    run.leader(),
                    Stream.concat(Stream.of(drop(MsgVote)), rivals).toArray(FaultRule[]::new));
            run.goal(
                    run.awaitMessage(
                                    is(MsgVote)
                                            .and(from(candidate))
                                            .and(after(vote.message().getTerm())),
                                    ELECTION)
                            .isPresent(),
                    "it began no later term");
            run.release();
            run.awaitNewLeader(0.5);
        }

        // Returns one of the captured votes that together would elect a candidate.
        private Optional<RoutedMessage> winningVote(Run run) {
            return run.captured().stream()
                    .collect(Collectors.groupingBy(
                            vote -> List.of(vote.to(), vote.message().getTerm())))
                    .values()
                    .stream()
                    .filter(votes ->
                            votes.stream().map(RoutedMessage::from).distinct().count() >= run.followersForMajority())
                    .map(votes -> votes.get(0))
                    .findAny();
        }
    },

    /** A follower receives an earlier append of the same term again, and must keep the entries that follow it. */
    REPEATED_APPEND(Needs.TEST_CLUSTER) {
        @Override
        void apply(Run run) throws RunFailure {
            MemberId follower = run.anyFollower();
            run.note("deliver an earlier append to %s again, and send it no other until it campaigns", follower);
            RoutedMessage append = awaitOutdatedAppend(run, follower).orElse(null);
            if (append == null) {
                run.goal(false, "it acknowledged no later entry");
                return;
            }
            run.goal(
                    run.awaitLeader(leader -> leader.commit() > lastIndex(append), ELECTION),
                    "no later entry was committed");
            run.isolate(
                    run.leader(), dropReplication().to(follower), drop(MsgVote).from(follower));
            // Let the appends in flight arrive first.
            run.pause(0.25);
            run.deliver(append);
            // A pre-vote for the next term may predate the acknowledgements, so it proves nothing about the log.
            // Without the leader, the follower soon reaches a later term.
            long term = append.message().getTerm();
            Predicate<RoutedMessage> revealsLog = is(MsgVote).or(is(MsgPreVote).and(after(term + 1)));
            run.goal(run.awaitMessage(from(follower).and(revealsLog), ELECTION).isPresent(), "it did not campaign");
        }

        // Returns an append after which the follower has acknowledged further entries.
        private Optional<RoutedMessage> awaitOutdatedAppend(Run run, MemberId follower) throws RunFailure {
            Predicate<RoutedMessage> isOutdated =
                    append -> run.currentLeader().matched().getOrDefault(follower, 0L) > lastIndex(append);
            // Many followers ignore an append that starts below their commit index, so try to keep that from advancing.
            run.setRules(hold(MsgAppResp));
            run.capture(is(MsgApp).and(to(follower)).and(each -> each.message().getEntriesCount() > 0));
            if (!run.await(() -> run.captured().stream().anyMatch(isOutdated), 0.5)) {
                // This leader waits for each response.
                run.setRules();
                run.release();
                run.await(() -> run.captured().stream().anyMatch(isOutdated), ELECTION);
            }
            Optional<RoutedMessage> append =
                    run.captured().stream().filter(isOutdated).findFirst();
            run.setRules(
                    dropReplication().to(follower), drop(MsgVote, MsgPreVote).from(follower));
            run.release();
            return append;
        }

        private long lastIndex(RoutedMessage append) {
            return append.message().getIndex() + append.message().getEntriesCount();
        }
    },

    /** A leader wins the next term too, and replicates entries of the earlier one, as in figure 8 of the Raft paper. */
    REELECTED_LEADER {
        // Twice what many libraries send in one message.
        private static final int BACKLOG = 128;

        @Override
        void apply(Run run) throws RunFailure {
            MemberId leader = run.leader();
            long term = run.currentLeader().term();
            run.note("drop the appends of leader %s, then let only it win the next election", leader);
            run.setRules(drop(MsgApp, MsgVote, MsgPreVote));
            run.await(
                    () -> run.currentLeader().lastIndex() - run.currentLeader().commit() >= BACKLOG, 4);
            long replicated = run.currentLeader().lastReplicated();
            // It steps down when it misses its followers, or sees their later term.
            run.setRules(dropReplication(), drop(MsgVoteResp));
            run.goal(run.awaitCampaigns(List.of(leader), ELECTION), "it did not step down");
            List<FaultRule> rules = new ArrayList<>();
            run.followers().stream().map(drop(MsgVote, MsgPreVote)::from).forEach(rules::add);
            // An entry that all members have may be committed in any term.
            rules.add(drop().to(run.anyFollower()));
            // So may one that precedes an acknowledged entry of the new term, which a leader may send at once.
            rules.add(drop(MsgApp)
                    .when(append -> append.getEntriesList().stream().anyMatch(entry -> entry.getTerm() > term)));
            run.setRules(rules);
            BooleanSupplier isReelected =
                    () -> !run.hasNewLeader() && run.currentLeader().term() > term;
            if (!run.await(isReelected, ELECTION)) {
                run.goal(false, "it was not elected again");
                return;
            }
            run.goal(
                    run.await(
                            () -> isReelected.getAsBoolean()
                                    && run.followers().stream()
                                                    .filter(member ->
                                                            run.currentLeader().has(member, replicated + 1))
                                                    .count()
                                            >= run.followersForMajority(),
                            3),
                    "no majority acknowledged an earlier term's entry without one of the new term");
            // Let it announce what it has committed.
            run.pause(0.5);
        }
    },

    /** A reelected leader receives an acknowledgement of entries that it no longer has. */
    LATE_ACKNOWLEDGEMENT(Needs.FIVE_VOTERS) {
        @Override
        void apply(Run run) throws RunFailure {
            new LateAcknowledgement(run).apply();
        }
    },

    /** A follower is killed as it acknowledges entries. Its next vote request shows what it had stored. */
    RESTARTED_FOLLOWER(Needs.RESTARTS) {
        @Override
        void apply(Run run) throws RunFailure {
            run.note("three times, kill a follower as it acknowledges, and restart it in isolation");
            // A late write often finishes before the kill takes effect.
            for (int i = 0; i < 3; i++) {
                run.setRules();
                run.awaitRecovery(ELECTION);
                List<MemberId> followers = Stream.concat(Stream.of(run.leader()), run.voters().stream())
                        .filter(member -> !member.equals(run.currentLeader().id()))
                        .toList();
                MemberId follower = followers.get(run.random().nextInt(followers.size()));
                awaitNewAcknowledgement(run, follower);
                run.kill(List.of(follower));
                run.isolate(follower);
                run.start();
                run.goal(run.awaitCampaigns(List.of(follower), ELECTION), "it did not campaign");
            }
        }
    },

    /** A member is killed as it votes. After its restart, it receives another candidate's request for the same term. */
    RESTARTED_VOTER(Needs.RESTARTS) {
        @Override
        void apply(Run run) throws RunFailure {
            MemberId voter = run.anyFollower();
            run.note("restart %s between the vote requests of two candidates for one term", voter);
            List<RoutedMessage> requests = collectRivalRequests(run, voter);
            if (requests.isEmpty() || !requestVote(run, requests.get(0), is(MsgVoteResp))) {
                run.goal(false, requests.isEmpty() ? "no two members competed" : "it did not vote");
                return;
            }
            run.kill(List.of(voter));
            run.start();
            run.goal(
                    requestVote(run, requests.get(1), each -> each.message().getType() == MsgVoteResp),
                    "it did not respond to the second request");
        }

        // Returns the requests of two candidates that the voter may each grant, or none.
        private List<RoutedMessage> collectRivalRequests(Run run, MemberId voter) throws RunFailure {
            MemberId leader = run.leader();
            MemberId rival = run.voters().stream()
                    .filter(member -> !member.equals(voter))
                    .findFirst()
                    .orElse(null);
            if (rival == null) {
                return List.of();
            }
            // No log may be ahead of either candidate's.
            List<MemberId> rest = run.others(leader, rival);
            run.setRules(rest.stream().map(drop(MsgApp)::to).toList());
            run.pause(0.25);
            List<FaultRule> rules = new ArrayList<>(List.of(
                    dropReplication(),
                    drop(MsgVote, MsgVoteResp),
                    drop().from(leader).to(rival),
                    drop().from(rival).to(leader)));
            rest.stream().map(drop(MsgPreVote)::from).forEach(rules::add);
            run.setRules(rules);
            run.capture(is(MsgVote)
                    .and(from(voter).or(to(voter).and(from(leader).or(from(rival))))));
            // Not every leader steps down by itself.
            run.kill(List.of(leader));
            run.start();
            BooleanSupplier voterCampaigns = () -> run.captured().stream().anyMatch(from(voter));
            run.await(
                    () -> voterCampaigns.getAsBoolean()
                            || !rivalRequests(run, voter).isEmpty(),
                    ELECTION);
            if (voterCampaigns.getAsBoolean()) {
                // Without pre-votes, its term would rise as fast as theirs.
                run.kill(List.of(voter));
                run.await(() -> !rivalRequests(run, voter).isEmpty(), ELECTION);
                run.start();
            }
            return rivalRequests(run, voter);
        }

        private List<RoutedMessage> rivalRequests(Run run, MemberId voter) {
            NavigableMap<Long, Map<Long, RoutedMessage>> byTerm = new TreeMap<>(Comparator.reverseOrder());
            for (RoutedMessage request : run.captured()) {
                byTerm.computeIfAbsent(request.message().getTerm(), any -> new TreeMap<>())
                        .put(request.from(), request);
            }
            // A voter that campaigns may begin one more term before the request arrives.
            long votersTerm = run.captured().stream()
                    .filter(from(voter))
                    .mapToLong(request -> request.message().getTerm() + 1)
                    .max()
                    .orElse(0);
            return byTerm.headMap(votersTerm).values().stream()
                    .filter(bySender -> bySender.size() == 2)
                    .findFirst()
                    .map(bySender -> List.copyOf(bySender.values()))
                    .orElse(List.of());
        }

        // Repeats a request until it has a response, because a member may ignore it for an election timeout.
        private boolean requestVote(Run run, RoutedMessage request, Predicate<RoutedMessage> response)
                throws RunFailure {
            run.capture(response.and(each -> each.from() == request.to() && each.to() == request.from()));
            for (int attempt = 0; attempt < 12 && run.captured().isEmpty(); attempt++) {
                run.deliver(request);
                run.await(() -> !run.captured().isEmpty(), 0.25);
            }
            return !run.captured().isEmpty();
        }
    },

    /**
     * The leader is killed after a commit that needed its own replica. Its next vote request shows whether it had
     * stored that.
     */
    RESTARTED_LEADER(Needs.RESTARTS) {
        @Override
        void apply(Run run) throws RunFailure {
            MemberId leader = run.leader();
            List<MemberId> majority = run.smallestMajority();
            run.note(
                    "kill leader %s when it has committed with the smallest majority, and restart it in isolation",
                    leader);
            List<MemberId> rest = run.followers().stream()
                    .filter(member -> !majority.contains(member))
                    .toList();
            // They must not replace the leader when they miss its appends.
            run.setRules(rest.stream()
                    .flatMap(member -> Stream.of(drop(MsgApp, MsgSnap).to(member), drop().from(member)))
                    .toList());
            long sent = run.currentLeader().lastIndex();
            run.goal(
                    run.awaitLeader(next -> next.id().equals(leader) && next.commit() > sent, ELECTION),
                    "it committed no new entry");
            run.kill(List.of(leader));
            run.isolate(leader);
            run.start();
            run.goal(run.awaitCampaigns(List.of(leader), ELECTION), "it did not campaign");
        }
    },

    /** All nodes are killed together, so only stored data remains. Their vote requests show what that is. */
    RESTARTED_CLUSTER(Needs.RESTARTS) {
        @Override
        void apply(Run run) throws RunFailure {
            run.note("kill all nodes, and restart each in isolation");
            long commit = run.currentLeader().commit();
            run.goal(run.awaitLeader(leader -> leader.commit() > commit, ELECTION), "no entry was committed");
            run.kill(run.members());
            run.setRules(drop());
            run.start();
            // The leader may resume its term, as in openraft.
            run.goal(run.awaitCampaigns(run.voters(), ELECTION), "not every follower campaigned");
        }
    };

    /** What a step needs from the cluster. */
    enum Needs {
        /** Fault rules, which a relay has too. */
        NETWORK,
        /** A test cluster, which can deliver a message to a node. */
        TEST_CLUSTER,
        /** A test cluster with at least five voters. */
        FIVE_VOTERS,
        /** A test cluster whose test can kill and start nodes. */
        RESTARTS
    }

    /** Enough election timeouts for several split votes in a row. */
    static final int ELECTION = 8;

    private final Needs needs;

    Step() {
        this(Needs.NETWORK);
    }

    Step(Needs needs) {
        this.needs = needs;
    }

    Needs needs() {
        return needs;
    }

    abstract void apply(Run run) throws RunFailure;

    private static void awaitNewAcknowledgement(Run run, MemberId follower) throws RunFailure {
        long sent = run.currentLeader().lastIndex();
        run.goal(
                run.awaitLeader(leader -> leader.matched().getOrDefault(follower, 0L) > sent, ELECTION),
                "no new entry was acknowledged");
    }

    /** Isolates a member, and drops all vote requests but a candidate's, until it leads or has been rejected. */
    private static void campaignAlone(Run run, MemberId candidate, MemberId isolated) throws RunFailure {
        List<MemberId> others = run.others(candidate, isolated);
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

    static FaultRule drop(MessageType... types) {
        return FaultRule.of(FaultAction.DROP, types);
    }

    static FaultRule dropReplication() {
        return drop(MsgApp, MsgHeartbeat, MsgSnap);
    }

    /** Matches the messages of a type, except rejections. */
    static Predicate<RoutedMessage> is(MessageType type) {
        return routed -> routed.message().getType() == type && !routed.message().getReject();
    }

    static Predicate<RoutedMessage> from(MemberId sender) {
        return routed -> routed.from() == sender.value();
    }

    private static Predicate<RoutedMessage> to(MemberId receiver) {
        return routed -> routed.to() == receiver.value();
    }

    private static Predicate<RoutedMessage> after(long term) {
        return routed -> routed.message().getTerm() > term;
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
