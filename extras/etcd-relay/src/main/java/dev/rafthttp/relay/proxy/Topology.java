package dev.rafthttp.relay.proxy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Describes how the relay is deployed: standalone in front of the whole cluster, or next to one local member and
 * connected to the other relays by uplinks. Immutable.
 *
 * <p>In a standalone relay, each member proxy connects to all other members. Otherwise the proxies of remote members
 * connect only to the local member, and the local member's proxy connects to the uplinks. In both cases, <em>a message
 * sent by A leaves through the transport that proxies A</em>.
 *
 * @param cluster the cluster ID
 * @param local the local member, or empty for a standalone relay
 * @param listenUplink the listen URL for other relays, present if there is a local member
 * @param tls the TLS configuration for frontends, targets and uplinks, if any
 * @param paths the allowed requests
 * @param areListenersPlain whether TLS applies only to next hops, which may then use http or https
 * @param forwardProxy the forward proxy for all next hops except the local member, if any
 */
public record Topology(
        ClusterId cluster,
        Optional<MemberId> local,
        Optional<URI> listenUplink,
        Optional<PeerTls> tls,
        PeerPaths paths,
        boolean areListenersPlain,
        Optional<URI> forwardProxy) {
    /** Creates a topology without a forward proxy, in which TLS applies to all connections or none. */
    public Topology(
            ClusterId cluster,
            Optional<MemberId> local,
            Optional<URI> listenUplink,
            Optional<PeerTls> tls,
            PeerPaths paths) {
        this(cluster, local, listenUplink, tls, paths, false, Optional.empty());
    }

    /** Creates a topology that allows only etcd's peer endpoints. */
    public Topology(ClusterId cluster, Optional<MemberId> local, Optional<URI> listenUplink, Optional<PeerTls> tls) {
        this(cluster, local, listenUplink, tls, PeerPaths.ETCD);
    }

    /**
     * Returns a copy that resolves {@code {name}} in certificate templates by calling the given function, which must
     * not block.
     */
    public Topology withMemberNames(Function<MemberId, String> names) {
        Optional<PeerTls> named = tls.map(files -> files.binding().templates().isEmpty()
                ? files
                : files.toBuilder()
                        .binding(MemberBinding.byName(files.binding().templates(), names))
                        .build());
        return new Topology(cluster, local, listenUplink, named, paths, areListenersPlain, forwardProxy);
    }

    /** Returns the scheme of the relay's listen URLs. */
    public String scheme() {
        return tls.isPresent() && !areListenersPlain ? "https" : "http";
    }

    /** Returns whether next hops may use either http or https, instead of the listeners' {@link #scheme}. */
    public boolean allowsEitherScheme() {
        return tls.isPresent() && areListenersPlain;
    }

    /** Returns whether the URL's scheme is allowed for a next hop. */
    public boolean allowsNextHop(URI url) {
        return allowsEitherScheme() || url.getScheme().equals(scheme());
    }

    /** Returns the forward proxy for requests to a member's next hop. */
    Optional<URI> forwardProxyTo(MemberId id) {
        return forwardProxy.filter(url -> !isLocal(id));
    }

    /**
     * Returns the forward proxy for the streams that a member's proxy dials. The proxy of a remote member never uses a
     * forward proxy, because it dials only the local member.
     */
    Optional<URI> forwardProxyFrom(MemberId proxied) {
        return forwardProxy.filter(url -> isDirect(proxied));
    }

    public boolean isLocal(MemberId id) {
        return local.isPresent() && local.get().equals(id);
    }

    /** Returns the listen URLs of a member's proxy. */
    public List<URI> listens(RelayMember member) {
        return isLocal(member.id()) ? List.of(listenUplink.orElseThrow()) : member.frontends();
    }

    /**
     * Returns whether the remote hosts that a member's proxy dials must also reach its listen URLs directly. Beside a
     * local member, only the uplink has remote clients. The relay does not know the URL at which they dial it, so an
     * uplink that is explicitly on loopback is assumed to be behind a reverse proxy.
     */
    boolean expectsRemoteClients(MemberId proxied) {
        return local.isEmpty()
                || (isLocal(proxied)
                        && listenUplink
                                .map(url -> UrlHost.of(url).name())
                                .filter(host -> !UrlHost.isLiteral(host) && !host.equals("localhost"))
                                .isPresent());
    }

    /** Returns whether the proxy of {@code proxied} connects to {@code other}. */
    boolean arePeers(MemberId proxied, MemberId other) {
        return !proxied.equals(other) && (local.isEmpty() || isLocal(proxied) || isLocal(other));
    }

    /** Returns whether the member is reached directly instead of through an uplink. */
    public boolean isDirect(MemberId id) {
        return local.isEmpty() || isLocal(id);
    }

    /** Returns whether this relay dials a peer's stream: an inbound one from a member, or an outbound one to a relay. */
    boolean isDialed(MemberId peer, Direction direction) {
        return isDirect(peer) == (direction == Direction.INBOUND);
    }

    /** Returns the dialect of a member's next hop. */
    Dialect dialect(MemberId id) {
        return isDirect(id) ? Dialect.ETCD : Dialect.PUSH;
    }

    /** Returns the name under which the member's next hop appears in options and JSON: "target" or "uplink". */
    public String nextHopName(MemberId id) {
        return isDirect(id) ? "target" : "uplink";
    }
}
