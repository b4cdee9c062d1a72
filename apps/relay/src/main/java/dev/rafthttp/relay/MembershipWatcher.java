package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.SystemScheduler;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.TargetVerifier;
import dev.rafthttp.relay.proxy.TargetVerifier.Verdict;
import dev.rafthttp.relay.proxy.Topology;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link Membership} equal to what the relay's own targets list at {@code /members}. A list may be stale, so
 * each rule is safe with any old one:
 *
 * <ul>
 *   <li>A member that any target lists is added, unless it has been removed.
 *   <li>The frontends of a member are the URLs at which any target looks for it.
 *   <li>Absence from a list removes nobody. It makes the relay ask that target, and only its 410 does.
 * </ul>
 *
 * <p>A relay beside a member also asks the other relays for their lists and uplinks while an unknown member connects to
 * it. Its own member may have missed the addition of the leader, and can catch up only through that leader. It also asks while
 * its own member is silent, because that member may have moved.
 *
 * <p>One round follows the other on a thread of its own, which owns the state and blocks. Any thread may read the results.
 */
final class MembershipWatcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipWatcher.class);

    /** etcd logs each question about a removal, so one that it denies is repeated ever less often, up to this many rounds apart. */
    private static final int MAX_BACKOFF_ROUNDS = 64;

    /** The other relays are asked in this many rounds after an unknown sender, enough to also confirm a removal. */
    private static final int CONSULT_ROUNDS = 5;

    /** The other relays are also asked once the local member has been silent for this many rounds, longer than a restart. */
    private static final int SILENT_ROUNDS = 3;

    private static final String NEW_CLUSTER = " (a new cluster needs a relay with an empty --state-dir)";

    private final Topology topology;
    private final DiscoveryOptions discovery;
    private final Membership membership;
    private final Consumer<Set<MemberId>> voters;
    private final SystemScheduler rounds = new SystemScheduler("relay-membership");
    private final MemberListClient client;
    private final TargetVerifier verifier;
    private final Supplier<Optional<MemberId>> unknownSenders;
    private final LogLimiter failures = new LogLimiter(System::nanoTime);

    /** For how many rounds a target has not listed a member. */
    private Map<Absence, Integer> absences = Map.of();

    /** The targets that respond for another cluster, and why that is wrong. */
    private final Map<MemberId, String> foreign = new HashMap<>();

    /** The uplinks that other relays have reported in this round. */
    private final Map<MemberId, URI> reportedUplinks = new HashMap<>();

    /** The unknown member for whose sake the other relays are asked; null if they are not. */
    private @Nullable MemberId unknownSender;

    private int consultRounds;
    private int silentRounds;

    private volatile Map<MemberId, ListedMember> listed = Map.of();
    private volatile List<Unrouted> unrouted = List.of();
    private volatile boolean closed;

    private record Absence(RelayMember witness, MemberId member) {}

    /** Why a member has no route. */
    private static final class NoRouteException extends Exception {
        private static final long serialVersionUID = 1;

        NoRouteException(String reason) {
            super(reason);
        }
    }

    /**
     * @param voters is told who votes, after each round in which a target has responded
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
        options.firstList().ifPresent(list -> listed = merged(List.of(list)));
    }

    /** Routes the members that the relay was started with, and then follows the cluster. */
    void start() {
        if (!listed.isEmpty()) {
            route();
        }
        rounds.repeat(this::roundOrLog, 0, discovery.interval().toNanos());
    }

    /** The members that the relay knows of and cannot route. */
    List<Unrouted> unrouted() {
        return unrouted;
    }

    /** What a member is called, if the cluster lists it. */
    Optional<String> nameOf(MemberId id) {
        return Optional.ofNullable(listed.get(id)).map(member -> name(member, Optional.empty()));
    }

    private void roundOrLog() {
        try {
            round();
        } catch (RuntimeException e) {
            long suppressed = closed ? -1 : failures.acquire();
            if (suppressed >= 0) {
                LOG.error(
                        "the relay cannot follow its cluster: {}; {} more since the last such line",
                        Failures.brief(e),
                        suppressed);
            }
        }
    }

    /** Asks all targets, and acts on what they say. */
    private void round() {
        Map<RelayMember, MemberList> lists = askTargets();
        List<MemberList> ofUnknownRelays = isConsultationDue(lists.isEmpty()) ? askOtherRelays(lists) : List.of();
        if (!lists.isEmpty()) {
            removeConfirmed(lists);
            Map<MemberId, ListedMember> all = merged(Stream.concat(lists.values().stream(), ofUnknownRelays.stream())
                    .toList());
            // After a restore from a backup a former member is one again, and then in every list.
            all.keySet()
                    .removeIf(id -> membership.former().contains(id)
                            && (membership.isRefused(id)
                                    || lists.values().stream()
                                            .anyMatch(list -> list.find(id).isEmpty())));
            listed = all;
        }
        route();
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

    private boolean isConsultationDue(boolean isTargetSilent) {
        silentRounds = isTargetSilent ? Math.min(silentRounds + 1, SILENT_ROUNDS) : 0;
        reportedUplinks.clear();
        Optional<MemberId> sender = unknownSenders.get();
        consultRounds = sender.isPresent() ? CONSULT_ROUNDS : Math.max(0, consultRounds - 1);
        unknownSender = consultRounds == 0 ? null : sender.orElse(unknownSender);
        return consultRounds > 0 || (topology.local().isPresent() && silentRounds == SILENT_ROUNDS);
    }

    /**
     * Asks the uplinks that the operator has configured or that known members have, and never the unknown sender.
     *
     * @param lists receives the lists of known members
     * @return the lists from the configured uplinks that belong to no known member
     */
    private List<MemberList> askOtherRelays(Map<RelayMember, MemberList> lists) {
        Map<RelayMember, CompletableFuture<MemberListClient.Reply>> known = new LinkedHashMap<>();
        membership.all().stream()
                .filter(member -> !topology.isLocal(member.id()))
                .forEach(member -> known.put(member, client.askThrough(member.nextHop(), Optional.of(member.id()))));
        List<CompletableFuture<MemberListClient.Reply>> others = discovery.uplinks().values().stream()
                .filter(url -> known.keySet().stream()
                        .noneMatch(member -> member.nextHop().equals(url)))
                .map(client::askThrough)
                .toList();
        known.forEach((member, reply) -> accept(reply.join()).ifPresent(list -> lists.put(member, list)));
        return others.stream().flatMap(reply -> accept(reply.join()).stream()).toList();
    }

    private Optional<MemberList> accept(MemberListClient.Reply reply) {
        Optional<MemberList> list = reply.of(topology.cluster());
        list.ifPresent(any -> reply.uplinks().forEach(reportedUplinks::putIfAbsent));
        return list;
    }

    private Map<RelayMember, MemberList> askTargets() {
        Map<RelayMember, CompletableFuture<MemberListClient.Reply>> asked = new LinkedHashMap<>();
        for (RelayMember member : membership.all()) {
            if (topology.isDirect(member.id())) {
                asked.put(member, client.askTarget(member.nextHop(), Optional.of(member.id())));
            }
        }
        foreign.clear();
        Map<RelayMember, MemberList> lists = new LinkedHashMap<>();
        asked.forEach((member, pending) -> {
            MemberListClient.Reply reply = pending.join();
            Optional<MemberList> list = reply.of(topology.cluster());
            if (list.isPresent()) {
                lists.put(member, list.get());
                if (verifier.isMisrouted(member)) {
                    switchTarget(member);
                }
            } else if (!switchTarget(member)) {
                String why = "its target " + reply.url() + ": " + reply.whyNotOf(topology.cluster());
                LOG.debug("no list from member {}, at {}", member.id(), why);
                reply.list().ifPresent(other -> foreign.put(member.id(), why + NEW_CLUSTER));
            }
        });
        return lists;
    }

    /**
     * Replaces a target that is silent or wrong with another candidate at which the member responds. If the present target
     * is meant for another member now, the replacement may also be silent.
     */
    private boolean switchTarget(RelayMember member) {
        if (membership.isSetByApi(member.id())) {
            return false;
        }
        Map<URI, Verdict> candidates = new LinkedHashMap<>();
        targetsOf(member.name(), entryOf(member)).stream()
                .filter(target -> !target.equals(member.nextHop()))
                .forEach(target -> candidates.put(
                        target,
                        client.identify(member.withNextHop(target), topology.cluster())
                                .join()));
        Optional<URI> next = firstWith(Verdict.MATCH, candidates)
                .or(() -> firstWith(Verdict.NO_RESPONSE, candidates)
                        .filter(any -> verifier.isMisrouted(member) || isReassigned(member)));
        next.ifPresent(target -> membership.follow(Optional.of(member), member.withNextHop(target)));
        return next.isPresent();
    }

    private static Optional<URI> firstWith(Verdict verdict, Map<URI, Verdict> candidates) {
        return candidates.keySet().stream()
                .filter(target -> candidates.get(target) == verdict)
                .findFirst();
    }

    /** Returns whether the options now map a member's target only to other members. */
    private boolean isReassigned(RelayMember member) {
        List<MemberId> claimants = listed.values().stream()
                .filter(each -> discovery
                        .targetsOf(name(each, membership.find(each.id())), each)
                        .contains(member.nextHop()))
                .map(ListedMember::id)
                .toList();
        return !claimants.isEmpty() && !claimants.contains(member.id());
    }

    private ListedMember entryOf(RelayMember member) {
        return listed.getOrDefault(
                member.id(), new ListedMember(member.id(), Optional.empty(), member.frontends(), false));
    }

    private List<URI> targetsOf(String name, ListedMember member) {
        return discovery.targetsOf(name, member).stream()
                .filter(url -> topology.allowsNextHop(url) && membership.isFreeAsNextHop(member.id(), url))
                .toList();
    }

    /**
     * Asks the targets about the members that they do not list. A member is no witness of its own removal: a leader applies it first,
     * and the others still need its messages to learn that it is committed.
     */
    private void removeConfirmed(Map<RelayMember, MemberList> lists) {
        Set<MemberId> known = new LinkedHashSet<>(membership.former());
        membership.all().forEach(member -> known.add(member.id()));
        known.removeIf(id -> topology.isLocal(id) || membership.isRefused(id));
        Map<Absence, Integer> counted = new LinkedHashMap<>();
        lists.forEach((witness, list) -> known.stream()
                .filter(id -> !id.equals(witness.id()) && list.find(id).isEmpty())
                .map(id -> new Absence(witness, id))
                .forEach(absence -> counted.put(absence, absences.getOrDefault(absence, 0) + 1)));
        absences = counted;
        counted.forEach((absence, count) -> {
            // Not in the first round: a member that replays its log, or applies a moment later, needs no question.
            boolean isDue = count > 1 && (Integer.bitCount(count) == 1 || count % MAX_BACKOFF_ROUNDS == 0);
            if (isDue
                    && !membership.isRefused(absence.member())
                    && client.confirmsRemoval(absence.witness(), topology, absence.member())
                            .join()) {
                membership.removeConfirmed(absence.member(), absence.witness().id());
            }
        });
    }

    /** Every member of any list, at all its URLs. No promotion is undone, so one list that says "voter" is enough. */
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
            try {
                route(member);
            } catch (NoRouteException e) {
                String name = name(member, membership.find(member.id()));
                found.put(
                        member.id(),
                        new Unrouted(member.id(), name, member.peerUrls(), String.valueOf(e.getMessage())));
            }
        }
        foreign.forEach((id, why) -> membership
                .find(id)
                .ifPresent(member -> found.put(
                        id, new Unrouted(id, member.name(), entryOf(member).peerUrls(), why))));
        membership.all().stream()
                .filter(verifier::isMisrouted)
                .forEach(member -> found.put(member.id(), Unrouted.misrouted(member)));
        if (unknownSender != null
                && membership.find(unknownSender).isEmpty()
                && !membership.former().contains(unknownSender)) {
            found.putIfAbsent(unknownSender, Unrouted.unlisted(unknownSender));
        }
        found.values().stream()
                .filter(member -> !unrouted.contains(member))
                .forEach(member -> LOG.warn("member {} cannot be routed: {}", member.id(), member.reason()));
        unrouted = List.copyOf(found.values());
    }

    private void route(ListedMember member) throws NoRouteException {
        MemberId id = member.id();
        if (membership.isRefused(id)) {
            throw new NoRouteException("it was deleted through the API, and the cluster still lists it");
        }
        Optional<RelayMember> present = membership.find(id);
        String name = name(member, present);
        RelayMember routed = new RelayMember(
                id,
                name,
                present.map(RelayMember::frontends).orElse(List.of()),
                nextHop(member, name, present),
                member.learner());
        List<String> obstacles = new ArrayList<>();
        List<URI> frontends = new ArrayList<>();
        for (URI url : member.peerUrls()) {
            membership.obstacleAt(routed, url).ifPresentOrElse(obstacles::add, () -> frontends.add(url));
        }
        try {
            membership.follow(present, frontends.isEmpty() ? routed : routed.withFrontends(frontends));
        } catch (IllegalArgumentException | CannotListenException e) {
            throw new NoRouteException(String.valueOf(e.getMessage()));
        }
        if (frontends.isEmpty()) {
            throw new NoRouteException(
                    obstacles.isEmpty() ? "it has no peer URL with http or https" : obstacles.get(0));
        }
    }

    /** A known target stays until it fails. An uplink set through the API overrides the options, and these the state. */
    private URI nextHop(ListedMember member, String name, Optional<RelayMember> present) throws NoRouteException {
        MemberId id = member.id();
        Optional<URI> known = present.map(RelayMember::nextHop);
        String setIt = "; set one with PUT " + MembersApi.PATH + "/" + id;
        if (topology.isDirect(id)) {
            return known.or(() -> targetsOf(name, member).stream().findFirst())
                    .orElseThrow(() -> new NoRouteException(
                            "neither --targets nor --target-port-offset gives it a free target" + setIt));
        }
        return discovery
                .uplinkOf(name, id)
                .filter(configured -> !membership.isSetByApi(id))
                .or(() -> known)
                .or(() -> Optional.ofNullable(reportedUplinks.get(id)).filter(topology::allowsNextHop))
                .orElseThrow(() -> new NoRouteException("--uplinks has no uplink for it" + setIt));
    }

    /** The name that the options or the API have given, else the cluster's, else a guess, else the ID. */
    private String name(ListedMember member, Optional<RelayMember> present) {
        Optional<String> known = present.filter(RelayMember::hasName).map(RelayMember::name);
        return Stream.of(
                        known.filter(name -> membership.isConfigured(member.id())),
                        member.name(),
                        known,
                        discovery.initialNameOf(member))
                .flatMap(Optional::stream)
                .filter(name -> membership.named(name).orElse(member.id()).equals(member.id()))
                .findFirst()
                .orElse(member.id().toString());
    }

    @Override
    public void close() {
        closed = true;
        rounds.close();
    }
}
