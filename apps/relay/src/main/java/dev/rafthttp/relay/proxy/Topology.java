package dev.rafthttp.relay.proxy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Where this relay stands: alone in front of a whole cluster, or beside one member with other relays at the ends of uplinks.
 * Immutable.
 *
 * <p>If the relay is alone, each member proxy talks to all other members. If it stands beside a member, the member proxies of
 * the other members talk only to that member, and its own member proxy talks to the others over the uplinks. One rule holds
 * in both cases: <em>a message that A sent leaves by the transport that proxies A</em>.
 *
 * @param cluster all members' cluster
 * @param local the member beside it; empty if the relay is alone
 * @param listenUplink where it listens for the other relays; there is one if there is a local member
 * @param tls at every frontend, target and uplink, unless the listeners are plain; empty: at none
 * @param paths the requests that it lets through
 * @param areListenersPlain whether TLS is used only towards next hops, which may then be http or https
 * @param forwardProxy through which next hops are reached, except for the local member; empty: none
 */
public record Topology(
        ClusterId cluster,
        Optional<MemberId> local,
        Optional<URI> listenUplink,
        Optional<PeerTls> tls,
        PeerPaths paths,
        boolean areListenersPlain,
        Optional<URI> forwardProxy) {
    /** A relay without a forward proxy, with TLS everywhere or nowhere. */
    public Topology(
            ClusterId cluster,
            Optional<MemberId> local,
            Optional<URI> listenUplink,
            Optional<PeerTls> tls,
            PeerPaths paths) {
        this(cluster, local, listenUplink, tls, paths, false, Optional.empty());
    }

    /** A relay that lets only etcd's own requests through. */
    public Topology(ClusterId cluster, Optional<MemberId> local, Optional<URI> listenUplink, Optional<PeerTls> tls) {
        this(cluster, local, listenUplink, tls, PeerPaths.ETCD);
    }

    /** A copy that takes {@code {name}} in the names of certificates from a function, which must not block. */
    public Topology withMemberNames(Function<MemberId, String> names) {
        Optional<PeerTls> named = tls.map(files -> files.binding().templates().isEmpty()
                ? files
                : files.withBinding(MemberBinding.byName(files.binding().templates(), names)));
        return new Topology(cluster, local, listenUplink, named, paths, areListenersPlain, forwardProxy);
    }

    /** The scheme of every URL at which the relay listens. */
    public String scheme() {
        return tls.isPresent() && !areListenersPlain ? "https" : "http";
    }

    /** Whether a next hop may be http or https. Otherwise it has the {@link #scheme} of the listeners. */
    public boolean allowsEitherScheme() {
        return tls.isPresent() && areListenersPlain;
    }

    /** Whether the relay can dial a URL with this scheme. */
    public boolean allowsNextHop(URI url) {
        return allowsEitherScheme() || url.getScheme().equals(scheme());
    }

    /** The forward proxy on the way to a member's next hop. */
    Optional<URI> forwardProxyTo(MemberId id) {
        return forwardProxy.filter(url -> !isLocal(id));
    }

    /** The forward proxy for the streams that a member's proxy dials. Beside a member, those of the others dial only that member. */
    Optional<URI> forwardProxyFrom(MemberId proxied) {
        return forwardProxy.filter(url -> isDirect(proxied));
    }

    /** Whether this member is the one beside the relay. */
    public boolean isLocal(MemberId id) {
        return local.isPresent() && local.get().equals(id);
    }

    /** Where the proxy of a member listens. */
    public List<URI> listens(RelayMember member) {
        return isLocal(member.id()) ? List.of(listenUplink.orElseThrow()) : member.frontends();
    }

    /** Whether the proxy of one member talks to the other member. */
    boolean arePeers(MemberId proxied, MemberId other) {
        return !proxied.equals(other) && (local.isEmpty() || isLocal(proxied) || isLocal(other));
    }

    /** Whether a member is reached directly, and not at the end of an uplink. */
    public boolean isDirect(MemberId id) {
        return local.isEmpty() || isLocal(id);
    }

    /** The dialect of a member's next hop. */
    Dialect dialect(MemberId id) {
        return isDirect(id) ? Dialect.ETCD : Dialect.PUSH;
    }

    /** The name of a member's next hop in options and JSON. */
    public String nextHopName(MemberId id) {
        return isDirect(id) ? "target" : "uplink";
    }
}
