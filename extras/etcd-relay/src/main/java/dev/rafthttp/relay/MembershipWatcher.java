package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.TargetVerifier;
import dev.rafthttp.relay.proxy.Topology;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls {@code /members} at the relay's targets and keeps the {@link Membership} up to date. Any list may be stale, so
 * the lists are merged and passed to the {@link MemberRouter}, and only the {@link RemovalDetector} removes members.
 *
 * <p>A relay with a local member also polls the other relays in two cases: when an unknown member connects, because the
 * local member may have missed the addition of a new leader; and when the local member is unresponsive, because it may
 * have moved.
 *
 * <p>A dedicated thread runs the polling rounds and owns the state. Any thread may read the results.
 */
final class MembershipWatcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipWatcher.class);

    /**
     * The number of rounds in which other relays are polled after an unknown member connects. This is long enough to
     * confirm a removal.
     */
    private static final int RELAY_POLL_ROUNDS = 5;

    /**
     * The number of rounds that the local member may be unresponsive before other relays are polled. This is long
     * enough for the member to restart.
     */
    private static final int SILENT_ROUNDS = 3;

    private static final String NEW_CLUSTER = "; to serve a new cluster, start the relay with an empty --state-dir";

    private static final String BOOTSTRAPPED = "; if it was meant to join this one, " + Unrouted.REJOIN;

    /** How long a request waits for the cluster to list a member, if unresponsive targets delay the rounds. */
    private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(10);

    private final Topology topology;
    private final DiscoveryOptions discovery;
    private final Membership membership;
    private final Consumer<Set<MemberId>> voters;
    private final SystemScheduler rounds = new SystemScheduler("relay-membership");
    private final MemberListClient client;
    private final TargetVerifier verifier;
    private final Supplier<Optional<MemberId>> unknownSenders;
    private final MemberRouter router;
    private final RemovalDetector removals;
    private final RateLimitedLogger failures = new RateLimitedLogger(MembershipWatcher.class);

    /** Error messages for the members whose target has another identity, in this cluster or another one. */
    private final Map<MemberId, String> wrongTargets = new HashMap<>();

    /** Uplinks reported by other relays in the current round. */
    private final Map<MemberId, URI> reportedUplinks = new HashMap<>();

    /**
     * The unknown member whose connection attempt caused this relay to poll the other relays, or null if there is none.
     */
    private @Nullable MemberId unknownSender;

    private int relayPollRounds;
    private int silentRounds;

    private volatile Map<MemberId, ListedMember> listed = Map.of();
    private volatile List<Unrouted> unrouted = List.of();
    private volatile boolean closed;

    /** Advances after each round. */
    private final Phaser completed = new Phaser(1);

    /**
     * @param voters receives the voting members after each round in which at least one response was received
     * @param unknownSenders returns an unknown member that has connected to the uplink since the last call
     */
    MembershipWatcher(
            RelayOptions options,
            DiscoveryOptions discovery,
            Membership membership,
            Consumer<Set<MemberId>> voters,
            MemberListClient client,
            TargetVerifier verifier,
            Supplier<Optional<MemberId>> unknownSenders) {
        this.topology = options.topology();
        this.discovery = discovery;
        this.membership = membership;
        this.voters = voters;
        this.client = client;
        this.verifier = verifier;
        this.unknownSenders = unknownSenders;
        this.router = new MemberRouter(topology, discovery, membership, client, verifier);
        this.removals = new RemovalDetector(topology, membership, client);
        options.firstList().ifPresent(list -> listed = merged(List.of(list)));
    }

    /** Routes the initial members and starts polling. */
    void start() {
        if (!listed.isEmpty()) {
            route();
        }
        rounds.repeat(this::roundOrLog, 0, discovery.interval().toNanos());
    }

    /** Returns the known members that cannot be routed. */
    List<Unrouted> unrouted() {
        return unrouted;
    }

    /** Returns a member's name, or empty if the cluster does not list it. */
    Optional<String> nameOf(MemberId id) {
        return Optional.ofNullable(listed.get(id)).map(member -> router.name(member, Optional.empty()));
    }

    /**
     * Waits until the cluster lists a member, or a round that began after this call has not found it. A script may
     * refer to a member as soon as it has added it.
     */
    void awaitListed(MemberId id) {
        long deadline = System.nanoTime() + LISTING_TIMEOUT.toNanos();
        // The first round may have begun before the addition, and the second before the target has applied it.
        int phase = completed.getPhase();
        try {
            for (int round = 0; round < 3 && !listed.containsKey(id); round++) {
                phase = completed.awaitAdvanceInterruptibly(phase, deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (TimeoutException e) {
            LOG.debug("timed out waiting for the cluster to list member {}", id, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void roundOrLog() {
        try {
            round();
        } catch (RuntimeException e) {
            if (!closed) {
                failures.warn("failed to update the membership: {}", Failures.brief(e));
            }
        } finally {
            completed.arrive();
        }
    }

    private void round() {
        Map<RelayMember, MemberList> lists = pollTargets();
        List<MemberList> unknownRelayLists = isRelayPollDue(lists.isEmpty()) ? pollOtherRelays(lists) : List.of();
        if (!lists.isEmpty()) {
            removals.removeConfirmed(lists);
            Map<MemberId, ListedMember> all = merged(Stream.concat(lists.values().stream(), unknownRelayLists.stream())
                    .toList());
            // A former member can reappear if the cluster is restored from a backup. Add it back only if every list
            // contains it.
            all.keySet()
                    .removeIf(id -> membership.former().contains(id)
                            && (membership.isRejected(id)
                                    || lists.values().stream()
                                            .anyMatch(list -> list.find(id).isEmpty())));
            listed = all;
        }
        route();
        client.forget(membership.former()::contains);
        if (!lists.isEmpty()) {
            voters.accept(Stream.concat(
                            listed.values().stream()
                                    .filter(each -> !each.learner())
                                    .map(ListedMember::id),
                            membership.all().stream()
                                    .filter(each -> !each.learner())
                                    .map(RelayMember::id))
                    .collect(Collectors.toSet()));
        }
    }

    private boolean isRelayPollDue(boolean isTargetSilent) {
        silentRounds = isTargetSilent ? Math.min(silentRounds + 1, SILENT_ROUNDS) : 0;
        reportedUplinks.clear();
        Optional<MemberId> sender = unknownSenders.get();
        relayPollRounds = sender.isPresent() ? RELAY_POLL_ROUNDS : Math.max(0, relayPollRounds - 1);
        unknownSender = relayPollRounds == 0 ? null : sender.orElse(unknownSender);
        return relayPollRounds > 0 || (topology.local().isPresent() && silentRounds == SILENT_ROUNDS);
    }

    /**
     * Polls the configured uplinks and the uplinks of known members. An unknown sender is never polled, because it is
     * not trusted.
     *
     * @param lists receives the member lists fetched from known members
     * @return the member lists fetched from configured uplinks that do not belong to a known member
     */
    private List<MemberList> pollOtherRelays(Map<RelayMember, MemberList> lists) {
        Map<RelayMember, CompletableFuture<MemberListClient.Reply>> known = new LinkedHashMap<>();
        membership.all().stream()
                .filter(member -> !topology.isLocal(member.id()))
                .forEach(
                        member -> known.put(member, client.fetchViaUplink(member.nextHop(), Optional.of(member.id()))));
        List<CompletableFuture<MemberListClient.Reply>> others = discovery.uplinks().values().stream()
                .filter(url -> known.keySet().stream()
                        .noneMatch(member -> member.nextHop().equals(url)))
                .map(client::fetchViaUplink)
                .toList();
        known.forEach((member, reply) -> accept(reply.join()).ifPresent(list -> lists.put(member, list)));
        return others.stream().flatMap(reply -> accept(reply.join()).stream()).toList();
    }

    private Optional<MemberList> accept(MemberListClient.Reply reply) {
        Optional<MemberList> list = reply.of(topology.cluster());
        list.ifPresent(any -> reply.uplinks().forEach(reportedUplinks::putIfAbsent));
        return list;
    }

    private Map<RelayMember, MemberList> pollTargets() {
        Map<RelayMember, CompletableFuture<MemberListClient.Reply>> requests = new LinkedHashMap<>();
        for (RelayMember member : membership.all()) {
            if (topology.isDirect(member.id())) {
                requests.put(member, client.fetchFromTarget(member.nextHop(), Optional.of(member.id())));
            }
        }
        wrongTargets.clear();
        Map<RelayMember, MemberList> lists = new LinkedHashMap<>();
        requests.forEach((member, pending) -> {
            MemberListClient.Reply reply = pending.join();
            Optional<MemberList> list = reply.of(topology.cluster());
            Optional<MemberId> predecessor = list.flatMap(own -> predecessorAt(member, own));
            if (predecessor.isPresent()) {
                // That member's list describes the cluster as it was founded.
                Map<MemberId, ListedMember> current = new LinkedHashMap<>(listed);
                current.remove(predecessor.get());
                listed = current;
                if (!router.switchTarget(member, listed)) {
                    wrongTargets.put(member.id(), Unrouted.reasonForPredecessor(member, predecessor.get()));
                }
            } else if (list.isPresent()) {
                lists.put(member, list.get());
                if (verifier.isMisrouted(member)) {
                    router.switchTarget(member, listed);
                }
            } else if (!router.switchTarget(member, listed)) {
                String reason = "target " + reply.url() + ": " + reply.failureFor(topology.cluster());
                LOG.debug("cannot get the member list from member {}: {}", member.id(), reason);
                reply.list().ifPresent(other -> wrongTargets.put(member.id(), reason + BOOTSTRAPPED + NEW_CLUSTER));
            }
        });
        return lists;
    }

    /**
     * Returns the member that runs at a target instead of its replacement. WIRE: etcd derives the IDs of a new cluster
     * from its options, so a replacement that starts as a founder takes the ID of the member that it replaces. Blocks.
     */
    private Optional<MemberId> predecessorAt(RelayMember member, MemberList own) {
        if (own.find(member.id()).isPresent()) {
            return Optional.empty();
        }
        return own.members().stream()
                .filter(other ->
                        other.hasNameOrId(member.name()) || !Collections.disjoint(other.peerUrls(), member.frontends()))
                .map(ListedMember::id)
                .filter(other -> client.respondsAs(member, own.cluster(), other)
                        .exceptionally(failure -> false)
                        .join())
                .findFirst();
    }

    /**
     * Merges the lists into the union of their members and URLs. A member is a voter if any list says so, because a
     * promotion cannot be undone.
     */
    private static Map<MemberId, ListedMember> merged(Collection<MemberList> lists) {
        Map<MemberId, ListedMember> all = new LinkedHashMap<>();
        lists.forEach(list -> list.members()
                .forEach(member -> all.merge(
                        member.id(),
                        member,
                        (one, other) -> new ListedMember(
                                one.id(),
                                one.name().or(other::name),
                                Stream.concat(one.peerUrls().stream(), other.peerUrls().stream())
                                        .distinct()
                                        .toList(),
                                one.learner() && other.learner()))));
        return all;
    }

    private void route() {
        Map<MemberId, Unrouted> found = new LinkedHashMap<>();
        for (ListedMember member : listed.values()) {
            router.route(member, reportedUplinks).ifPresent(failure -> found.put(member.id(), failure));
        }
        wrongTargets.forEach((id, reason) -> membership
                .find(id)
                .ifPresent(member -> found.put(
                        id,
                        new Unrouted(
                                id,
                                member.name(),
                                MemberRouter.entryOf(member, listed).peerUrls(),
                                reason))));
        membership.all().stream()
                // The reason for a wrong target names its cause, which no PUT would correct.
                .filter(member -> verifier.isMisrouted(member) && !wrongTargets.containsKey(member.id()))
                .forEach(member -> found.put(member.id(), Unrouted.misrouted(member)));
        if (unknownSender != null
                && membership.find(unknownSender).isEmpty()
                && !membership.former().contains(unknownSender)) {
            found.putIfAbsent(unknownSender, Unrouted.unlisted(unknownSender));
        }
        found.values().stream()
                .filter(member -> !unrouted.contains(member))
                .forEach(member -> LOG.warn("cannot route member {}: {}", member.id(), member.reason()));
        unrouted = List.copyOf(found.values());
    }

    @Override
    public void close() {
        closed = true;
        rounds.close();
        completed.forceTermination();
    }
}
