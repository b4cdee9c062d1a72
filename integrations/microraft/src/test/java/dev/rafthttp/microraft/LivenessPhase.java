package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.fail;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import io.microraft.RaftEndpoint;
import io.microraft.report.RaftGroupMembers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Demands progress while faults last. It heals the links within a <em>core</em>, which is a majority of every membership
 * that may still take effect, and leaves everything else broken.
 */
final class LivenessPhase {
    /**
     * Without the transport's reports, a leader steps down after 12 s, and its followers may protect it for 12 s more.
     * An election then takes up to 10 s, and a new member may need a snapshot over a slow link.
     */
    static final Duration BOUND = Duration.ofSeconds(40);

    private final SimulatedCluster cluster;
    private final SimulatedLinks links;
    private final Random random;

    /** Makes a write if the second argument is true, and otherwise a read. */
    private final BiFunction<Member, Boolean, CompletableFuture<?>> calls;

    private final Set<Long> core = new TreeSet<>();

    LivenessPhase(
            SimulatedCluster cluster, SimulatedLinks links, BiFunction<Member, Boolean, CompletableFuture<?>> calls) {
        this.cluster = cluster;
        this.links = links;
        this.calls = calls;
        random = cluster.random;
    }

    void run() {
        cluster.losing = links::loses;
        cluster.delayMicros = links::delayMicros;
        if (random.nextBoolean()) {
            // A long outage first, in which every timer reaches its longest backoff.
            breakAtRandom(90);
            cluster.runFor(Duration.ofSeconds(random.nextInt(40)));
        }
        if (random.nextInt(4) > 0) {
            breakAtRandom(random.nextInt(100));
        }
        growCore();
        cluster.members().stream().filter(member -> !core.contains(member.id)).forEach(this::harmAtRandom);
        demandProgress();
        // By now, every fault has had its effect.
        cluster.runFor(Duration.ofSeconds(15));
        demandProgress();
    }

    private void breakAtRandom(int cutPercent) {
        for (Member from : cluster.everyMember()) {
            for (Member to : cluster.everyMember()) {
                SimulatedLinks.Link link = links.link(from.id, to.id);
                link.isCut = from != to && random.nextInt(100) < cutPercent;
                link.delayMicros = random.nextInt(8) == 0 ? random.nextInt(600_000) : 100;
            }
        }
    }

    private void harmAtRandom(Member member) {
        switch (random.nextInt(12)) {
            case 0 -> member.kill();
            case 1 -> member.node().terminate();
            case 2 -> member.setBlocked(true);
            case 3, 4 ->
                cluster.everyMember().stream().filter(other -> other != member).forEach(other -> {
                    links.link(other.id, member.id).isCut = true;
                    links.link(member.id, other.id).isCut = false;
                });
            default -> {}
        }
    }

    /** Returns the latest committed membership, and the later ones in the logs of running members. */
    private List<RaftGroupMembers> membershipsInFlight() {
        RaftGroupMembers committed = cluster.latestCommittedMembers();
        List<RaftGroupMembers> memberships = new ArrayList<>(List.of(committed));
        for (Member member : cluster.members()) {
            for (RaftGroupMembers known :
                    List.of(member.node().getCommittedMembers(), member.node().getEffectiveMembers())) {
                if (!member.isStopped() && known.getLogIndex() > committed.getLogIndex()) {
                    memberships.add(known);
                }
            }
        }
        return memberships;
    }

    /** Adds voters until the core is a majority of each membership, and returns whether it has added any. */
    private boolean growCore() {
        for (RaftGroupMembers membership : membershipsInFlight()) {
            List<Long> outside = new ArrayList<>(MemberEndpoint.idsOf(membership.getVotingMembers()));
            outside.removeAll(core);
            if (2 * outside.size() >= membership.getVotingMembers().size()) {
                Collections.sort(outside);
                join(outside.get(random.nextInt(outside.size())));
                growCore();
                return true;
            }
        }
        return false;
    }

    private void join(long id) {
        Member member = cluster.member(id);
        member.setBlocked(false);
        if (member.isStopped()) {
            member.kill();
            cluster.start(id);
        }
        core.add(id);
        core.forEach(other -> links.heal(cluster.member(other), cluster.member(id)));
    }

    private void demandProgress() {
        Set<Long> written = new HashSet<>();
        Set<Long> read = new HashSet<>();
        Duration start = cluster.now();
        while (true) {
            if (growCore()) {
                start = cluster.now();
            }
            List<Long> served = served();
            if (!served.isEmpty() && written.containsAll(served) && read.containsAll(served)) {
                return;
            }
            if (cluster.now().minus(start).compareTo(BOUND) > 0) {
                fail(
                        "no progress within %s; core %s, written at %s, read at %s%n%s",
                        BOUND, core, written, read, describe());
            }
            for (long id : served) {
                calls.apply(cluster.member(id), true).thenRun(() -> written.add(id));
                calls.apply(cluster.member(id), false).thenRun(() -> read.add(id));
            }
            cluster.sent.clear();
            cluster.runFor(Duration.ofMillis(500));
        }
    }

    /** Returns the members of the core that can talk with the leader of the latest term, which may be outside it. */
    private List<Long> served() {
        Optional<Member> latest =
                cluster.members().stream().filter(Member::leads).max(Comparator.comparing(Member::term));
        return latest.stream()
                .flatMap(leader -> core.stream()
                        .map(cluster::member)
                        .filter(member -> !member.isStopped() && links.connects(member, leader))
                        .filter(member ->
                                leader.node().getEffectiveMembers().getMembers().contains(member.endpoint)))
                .map(member -> member.id)
                .toList();
    }

    private String describe() {
        StringBuilder text = new StringBuilder();
        for (Member member : cluster.members()) {
            RaftEndpoint leader = member.node().getTerm().getLeaderEndpoint();
            List<Long> reached = cluster.members().stream()
                    .map(to -> to.id)
                    .filter(to -> !links.link(member.id, to).isCut)
                    .toList();
            text.append("%s: %s, term %d, leader %s, applied %d, %s, voters %s at %d, reaches %s%n"
                    .formatted(
                            member,
                            member.node().getStatus(),
                            member.term(),
                            leader,
                            member.state.applied,
                            member.store,
                            member.node().getEffectiveMembers().getVotingMembers(),
                            member.node().getEffectiveMembers().getLogIndex(),
                            reached));
        }
        return text.toString();
    }
}
