package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.internal.util.UrlHost;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.ListedMember;
import java.net.URI;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Writes the commands that give an {@link Unrouted} member its route. Immutable. */
final class Fixes {
    /** As in the documentation. */
    private static final int FIRST_FRONTEND_PORT = 11_380;

    private static final Comparator<ListedMember> BY_NAME = Comparator.comparing(
                    (ListedMember member) -> member.name().orElse(""))
            .thenComparing(ListedMember::id);

    private final RelayOptions options;
    private final DiscoveryOptions discovery;

    Fixes(RelayOptions options, DiscoveryOptions discovery) {
        this.options = options;
        this.discovery = discovery;
    }

    /** Tells the relay a member's target or uplink. */
    String putNextHop(MemberId member) {
        URI api = options.listenNode();
        boolean isSocket = api.getRawAuthority() == null;
        return "curl -X PUT -H 'Content-Type: application/json' "
                + (options.token().isPresent() ? "-H 'Authorization: Bearer TOKEN' " : "")
                + (isSocket ? "--unix-socket '" + api.getPath() + "' http://localhost" : api)
                + RelayApi.MEMBERS + "/" + member
                + " -d '{\"" + options.topology().nextHopName(member) + "\":\"" + anyUrl() + "\"}'";
    }

    /** Starts the relay beside a member, on that member's host. */
    String startRelay(MemberId member) {
        return discovery
                .ownUplink()
                .map(own -> "rafthttp relay --local " + member + " --join " + own + " --listen-uplink "
                        + own.getScheme() + "://HOST:" + UrlHost.of(own).port()
                        + (discovery.portOffset().isPresent()
                                ? " --target-port-offset "
                                        + discovery.portOffset().getAsInt()
                                : " --targets " + member + "=" + anyUrl()))
                .orElseGet(() -> putNextHop(member));
    }

    /**
     * Gets a member a peer URL at which the relay can listen.
     *
     * @param all the members that the cluster lists
     */
    String freePeerUrl(ListedMember listed, List<URI> frontends, Collection<ListedMember> all) {
        List<URI> byRule = discovery.byRule(listed);
        if (options.topology().local().isEmpty()
                && frontends.isEmpty()
                && !byRule.isEmpty()
                && byRule.get(0).getScheme().equals(options.topology().scheme())) {
            return "etcd OPTIONS --listen-peer-urls " + byRule.get(0);
        }
        URI url = frontends.isEmpty() ? unusedFrontend(listed, all) : frontends.get(0);
        return "etcdctl member update " + listed.id() + " --peer-urls=" + url;
    }

    /** Another one for each member, and the same as in the plan for an insertion. */
    private URI unusedFrontend(ListedMember listed, Collection<ListedMember> all) {
        Set<Integer> used = all.stream()
                .flatMap(member -> member.peerUrls().stream())
                .map(url -> UrlHost.of(url).port())
                .collect(Collectors.toSet());
        long rank = all.stream()
                .filter(member -> BY_NAME.compare(member, listed) < 0)
                .count();
        int port = FIRST_FRONTEND_PORT + (int) rank;
        while (used.contains(port)) {
            port += all.size();
        }
        return URI.create(options.topology().scheme() + "://127.0.0.1:" + port);
    }

    private String anyUrl() {
        return HttpUrl.expected(options.topology().scheme());
    }
}
