package dev.rafthttp.relay;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.RefusedBody;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.relay.discovery.Announcement;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.proxy.MemberProxies;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.net.URI;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells other relays at {@code /raft/relays} which uplinks this one knows, and learns theirs.
 *
 * <p>An {@link Announcement} proves nothing, whoever brings it. The relay dials the URL itself, and takes it only if the certificate is
 * that of the member, and the relay there says that it is beside this member. An uplink that is known is never replaced.
 *
 * <p>Any thread may bring a request. Everything else is called by the {@link MembershipWatcher}'s thread, and blocks.
 */
final class UplinkDirectory implements Request.Handler {
    private static final Logger LOG = LoggerFactory.getLogger(UplinkDirectory.class);

    private final Topology topology;
    private final MemberId local;
    private final DiscoveryOptions discovery;
    private final Membership membership;
    private final MemberProxies proxies;
    private final MemberListClient client;
    private final LogNames names;
    private final Supplier<Map<MemberId, ListedMember>> listed;

    /** The newest announcement for each member that is listed and has no uplink. */
    private final Map<MemberId, Announcement> announced = new ConcurrentHashMap<>();

    /** What other relays have said in this round. */
    private final Set<Announcement> heard = new LinkedHashSet<>();

    /** Why the last announcement for a member was not taken. */
    private final Map<MemberId, String> rejections = new HashMap<>();

    private Set<String> complaints = Set.of();

    /** @param listed gives the members that the target has listed last */
    UplinkDirectory(
            Topology topology,
            DiscoveryOptions discovery,
            Membership membership,
            MemberProxies proxies,
            MemberListClient client,
            LogNames names,
            Supplier<Map<MemberId, ListedMember>> listed) {
        this.topology = topology;
        this.local = topology.local().orElseThrow();
        this.discovery = discovery;
        this.membership = membership;
        this.proxies = proxies;
        this.client = client;
        this.names = names;
        this.listed = listed;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        Callback rest = RefusedBody.lingering(request, response, callback);
        response.getHeaders().put(Protocol.CLUSTER_ID, topology.cluster().toString());
        response.getHeaders().put(Protocol.SERVER_FROM, local.toString());
        if (HttpMethod.POST.is(request.getMethod())) {
            try {
                Announcement told = Announcement.parse(Request.extractQueryParameters(request)::getValue);
                if (lacksUplink(told.member())) {
                    announced.put(told.member(), told);
                }
            } catch (IllegalArgumentException e) {
                Json.error(response, rest, HttpStatus.BAD_REQUEST_400, "expected member=HEX and uplink=URL");
                return true;
            }
        }
        Json.respond(response, rest, HttpStatus.OK_200, list().document());
        return true;
    }

    private boolean lacksUplink(MemberId id) {
        return listed.get().containsKey(id) && membership.find(id).isEmpty() && !membership.isRefused(id);
    }

    private MemberList list() {
        Map<MemberId, ListedMember> all = new LinkedHashMap<>(listed.get());
        all.keySet().removeIf(membership::isRefused);
        for (RelayMember member : membership.all()) {
            ListedMember entry = all.get(member.id());
            all.put(
                    member.id(),
                    new ListedMember(
                            member.id(),
                            nameOf(member),
                            entry == null ? member.frontends() : entry.peerUrls(),
                            member.learner(),
                            topology.isLocal(member.id()) ? discovery.ownUplink() : Optional.of(member.nextHop())));
        }
        return new MemberList(topology.cluster(), List.copyOf(all.values()));
    }

    private static Optional<String> nameOf(RelayMember member) {
        return Optional.of(member.name()).filter(name -> member.hasName());
    }

    /**
     * Tells this relay's uplink to each relay that does not take its streams, and asks all of them while an uplink is missing. So a
     * cluster whose streams are open exchanges nothing.
     */
    void exchange() {
        boolean isIncomplete = listed.get().keySet().stream().anyMatch(this::lacksUplink);
        Optional<Announcement> own = discovery
                .ownUplink()
                .map(url -> new Announcement(local, membership.find(local).flatMap(UplinkDirectory::nameOf), url));
        Map<URI, CompletableFuture<MemberListClient.Reply>> asked = new LinkedHashMap<>();
        for (RelayMember member : membership.all()) {
            if (!topology.isLocal(member.id()) && (isIncomplete || (own.isPresent() && !isAttached(member.id())))) {
                asked.put(member.nextHop(), client.askRelay(member.nextHop(), Optional.of(member.id()), own));
            }
        }
        if (isIncomplete) {
            discovery
                    .join()
                    .forEach(url -> asked.computeIfAbsent(url, any -> client.askRelay(url, Optional.empty(), own)));
        }
        heard.clear();
        Set<String> found = new LinkedHashSet<>();
        asked.values().forEach(reply -> hear(reply.join(), found));
        found.stream()
                .filter(complaint -> !complaints.contains(complaint))
                .forEach(complaint -> LOG.warn("another relay does not agree with this one: {}", complaint));
        complaints = found;
        announced.keySet().removeIf(id -> !lacksUplink(id));
        rejections.keySet().removeIf(id -> !lacksUplink(id));
    }

    private boolean isAttached(MemberId member) {
        return proxies.uplinks().stream()
                .flatMap(transport -> transport.status().peers().stream())
                .filter(peer -> peer.id().equals(member))
                .map(peer -> peer.lanes().get(Lane.MESSAGE))
                .anyMatch(lane -> lane != null && lane.attached());
    }

    private void hear(MemberListClient.Reply reply, Set<String> found) {
        Optional<MemberList> list = reply.of(topology.cluster());
        if (list.isEmpty()) {
            LOG.debug("no uplinks from {}: {}", reply.url(), reply.whyNotOf(topology.cluster()));
            reply.list().ifPresent(other -> found.add(reply.url() + ": " + reply.whyNotOf(topology.cluster())));
            return;
        }
        for (ListedMember member : list.get().members()) {
            // The way on which it has just responded is better than the one that it names.
            Optional<URI> uplink =
                    reply.from().equals(Optional.of(member.id())) ? Optional.of(reply.url()) : member.uplink();
            uplink.ifPresent(url -> heard.add(new Announcement(member.id(), member.name(), url)));
            if (topology.isLocal(member.id())
                    && !discovery.join().isEmpty()
                    && uplink.isPresent()
                    && !uplink.equals(discovery.ownUplink())
                    && !reply.from().equals(Optional.of(local))) {
                found.add(reply.url() + " looks for member " + local + " at " + uplink.get() + "; if that is wrong,"
                        + " PUT the uplink at " + RelayApi.MEMBERS + "/" + local + " of that relay");
            }
        }
    }

    /** Checks what was announced for a member, and returns the first claim that holds. */
    Optional<Announcement> verified(ListedMember member) {
        Set<Announcement> claims = new LinkedHashSet<>();
        Optional.ofNullable(announced.remove(member.id())).ifPresent(claims::add);
        heard.stream().filter(claim -> claim.member().equals(member.id())).forEach(claims::add);
        for (Announcement claim : claims) {
            Optional<String> rejection = rejection(member, claim);
            if (rejection.isEmpty()) {
                return Optional.of(claim);
            }
            rejections.put(member.id(), claim.uplink() + " was announced, but " + rejection.get());
        }
        return Optional.empty();
    }

    private Optional<String> rejection(ListedMember member, Announcement claim) {
        if (!topology.allowsNextHop(claim.uplink())) {
            return Optional.of("its scheme is not " + topology.scheme());
        }
        // The certificate may be bound to the name. That of another member would let it speak for two.
        names.put(
                member.id(),
                member.name()
                        .or(claim::name)
                        .filter(name -> membership.named(name).isEmpty() && !isListedForAnother(name, member))
                        .orElse(member.id().toString()));
        MemberListClient.Reply reply = client.askRelay(claim.uplink(), Optional.of(member.id()), Optional.empty())
                .join();
        if (reply.of(topology.cluster()).isEmpty()) {
            return Optional.of(reply.whyNotOf(topology.cluster()));
        }
        return reply.from().equals(Optional.of(member.id()))
                ? Optional.empty()
                : Optional.of("the relay there is beside "
                        + reply.from().map(other -> "member " + other).orElse("no member"));
    }

    private boolean isListedForAnother(String name, ListedMember member) {
        return listed.get().values().stream()
                .anyMatch(other -> other.isCalled(name) && !other.id().equals(member.id()));
    }

    /** Why a member has no uplink. */
    String whyNone(MemberId member) {
        return rejections.getOrDefault(member, "no relay beside it has announced its uplink");
    }
}
