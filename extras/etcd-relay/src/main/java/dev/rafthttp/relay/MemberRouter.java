package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.TargetVerifier;
import dev.rafthttp.relay.proxy.TargetVerifier.Verdict;
import dev.rafthttp.relay.proxy.Topology;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Applies the name, frontends and next hop of each listed member to the {@link Membership}. Stateless. */
final class MemberRouter {
    private final Topology topology;
    private final DiscoveryOptions discovery;
    private final Membership membership;
    private final MemberListClient client;
    private final TargetVerifier verifier;

    private static final class NoRouteException extends Exception {
        private static final long serialVersionUID = 1;

        NoRouteException(String reason) {
            super(reason);
        }
    }

    MemberRouter(
            Topology topology,
            DiscoveryOptions discovery,
            Membership membership,
            MemberListClient client,
            TargetVerifier verifier) {
        this.topology = topology;
        this.discovery = discovery;
        this.membership = membership;
        this.client = client;
        this.verifier = verifier;
    }

    /**
     * Adds a listed member to the membership, or updates it.
     *
     * @param reportedUplinks the uplinks that other relays use
     * @return the reason if the member cannot be routed
     */
    Optional<Unrouted> route(ListedMember member, Map<MemberId, URI> reportedUplinks) {
        try {
            addOrUpdate(member, reportedUplinks);
            return Optional.empty();
        } catch (NoRouteException e) {
            String name = name(member, membership.find(member.id()));
            return Optional.of(new Unrouted(member.id(), name, member.peerUrls(), String.valueOf(e.getMessage())));
        }
    }

    private void addOrUpdate(ListedMember member, Map<MemberId, URI> reportedUplinks) throws NoRouteException {
        MemberId id = member.id();
        if (membership.isRejected(id)) {
            throw new NoRouteException("member was deleted through the API but is still listed by the cluster");
        }
        Optional<RelayMember> present = membership.find(id);
        String name = name(member, present);
        RelayMember routed = new RelayMember(
                id,
                name,
                present.map(RelayMember::frontends).orElse(List.of()),
                nextHop(member, name, present, reportedUplinks),
                member.learner());
        List<String> errors = new ArrayList<>();
        List<URI> frontends = new ArrayList<>();
        for (URI url : member.peerUrls()) {
            membership.frontendError(routed, url).ifPresentOrElse(errors::add, () -> frontends.add(url));
        }
        try {
            membership.putDiscovered(present, frontends.isEmpty() ? routed : routed.withFrontends(frontends));
        } catch (IllegalArgumentException | CannotListenException e) {
            throw new NoRouteException(String.valueOf(e.getMessage()));
        }
        if (frontends.isEmpty()) {
            throw new NoRouteException(
                    errors.isEmpty() ? "member advertises no http or https peer URL" : errors.get(0));
        }
    }

    /**
     * Returns the member's next hop. A known target is kept until it fails. An uplink URL is chosen from the following
     * sources, in order of precedence: the API, the options, the saved state, and other relays.
     */
    private URI nextHop(
            ListedMember member, String name, Optional<RelayMember> present, Map<MemberId, URI> reportedUplinks)
            throws NoRouteException {
        MemberId id = member.id();
        Optional<URI> known = present.map(RelayMember::nextHop);
        String remedy = "; set one with PUT " + MembersApi.PATH + "/" + id;
        if (topology.isDirect(id)) {
            return known.or(() -> targetsOf(name, member).stream().findFirst())
                    .orElseThrow(() -> new NoRouteException(
                            "neither --targets nor --target-port-offset provides an unused target URL" + remedy));
        }
        return discovery
                .uplinkOf(name, id)
                .filter(configured -> !membership.isSetByApi(id))
                .or(() -> known)
                .or(() -> Optional.ofNullable(reportedUplinks.get(id)).filter(topology::allowsNextHop))
                .orElseThrow(() -> new NoRouteException("no uplink URL found in --uplinks" + remedy));
    }

    /**
     * Returns the member's name. In order of preference, this is the configured name, the listed name, the previous
     * name, the name in {@code --initial-cluster}, or the member ID.
     */
    String name(ListedMember member, Optional<RelayMember> present) {
        Optional<String> known = present.filter(RelayMember::hasName).map(RelayMember::name);
        return Stream.of(
                        known.filter(name -> membership.isConfigured(member.id())),
                        member.name(),
                        known,
                        discovery.initialNameOf(member))
                .flatMap(Optional::stream)
                .filter(name -> membership.findByName(name).orElse(member.id()).equals(member.id()))
                .findFirst()
                .orElse(member.id().toString());
    }

    /**
     * Probes the member's other candidate targets, and switches to one where the member responds. If the current target
     * now belongs to another member, switches even if the candidate does not respond. Blocks while probing.
     *
     * @return whether the target changed
     */
    boolean switchTarget(RelayMember member, Map<MemberId, ListedMember> listed) {
        if (membership.isSetByApi(member.id())) {
            return false;
        }
        Map<URI, Verdict> candidates = new LinkedHashMap<>();
        targetsOf(member.name(), entryOf(member, listed)).stream()
                .filter(target -> !target.equals(member.nextHop()))
                .forEach(target -> candidates.put(
                        target,
                        client.identify(member.withNextHop(target), topology.cluster())
                                .join()));
        Optional<URI> next = firstWith(Verdict.MATCH, candidates)
                .or(() -> firstWith(Verdict.NO_RESPONSE, candidates)
                        .filter(any -> verifier.isMisrouted(member) || isReassigned(member, listed.values())));
        next.ifPresent(target -> membership.putDiscovered(Optional.of(member), member.withNextHop(target)));
        return next.isPresent();
    }

    private static Optional<URI> firstWith(Verdict verdict, Map<URI, Verdict> candidates) {
        return candidates.keySet().stream()
                .filter(target -> candidates.get(target) == verdict)
                .findFirst();
    }

    /**
     * Returns whether the member's current target is now a candidate target for another member, and no longer for this
     * one.
     */
    private boolean isReassigned(RelayMember member, Collection<ListedMember> listed) {
        List<MemberId> claimants = listed.stream()
                .filter(each -> discovery
                        .targetsOf(name(each, membership.find(each.id())), each)
                        .contains(member.nextHop()))
                .map(ListedMember::id)
                .toList();
        return !claimants.isEmpty() && !claimants.contains(member.id());
    }

    /** Returns a member's list entry, or builds one from the member's frontends if it is not listed. */
    static ListedMember entryOf(RelayMember member, Map<MemberId, ListedMember> listed) {
        return listed.getOrDefault(
                member.id(), new ListedMember(member.id(), Optional.empty(), member.frontends(), false));
    }

    private List<URI> targetsOf(String name, ListedMember member) {
        return discovery.targetsOf(name, member).stream()
                .filter(url -> topology.allowsNextHop(url) && membership.isFreeAsNextHop(member.id(), url))
                .toList();
    }
}
