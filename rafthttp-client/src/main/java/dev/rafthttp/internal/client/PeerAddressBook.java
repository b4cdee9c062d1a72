package dev.rafthttp.internal.client;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.client.connector.AddressBook;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.http.HttpStatus;

/**
 * Offers each peer's {@link SourceAddress} and {@link WrongAddresses} to the HTTP client, and updates them with who
 * responds where. Thread-safe.
 *
 * @param peers returns a member's connections, or empty if the member is unknown
 * @param dns returns the last resolved addresses of a host, without blocking
 */
record PeerAddressBook(
        ClusterId cluster, Function<MemberId, Optional<PeerConnections>> peers, Function<String, List<InetAddress>> dns)
        implements AddressBook {

    @Override
    public Optional<InetAddress> fallbackOf(MemberId member) {
        return peers.apply(member).map(peer -> peer.source().get());
    }

    @Override
    public boolean isWrong(MemberId member, InetSocketAddress address) {
        return peers.apply(member)
                .filter(peer -> peer.wrongAddresses().contains(address))
                .isPresent();
    }

    @Override
    public void onWrongCertificate(MemberId member, InetSocketAddress address) {
        peers.apply(member).ifPresent(peer -> peer.wrongAddresses().add(address));
    }

    @Override
    public void onHeaders(Response response) {
        Request request = response.getRequest();
        if (request.getTag() instanceof MemberId member
                && request.getConnection().getRemoteSocketAddress() instanceof InetSocketAddress remote) {
            peers.apply(member).ifPresent(peer -> record(peer, remote, response));
        }
    }

    private void record(PeerConnections peer, InetSocketAddress remote, Response response) {
        Request request = response.getRequest();
        // A probe has no addressee, so every server accepts it, and a relay cannot tell for which member to respond.
        boolean isProbe = Protocol.PROBING_PATH.equals(request.getPath());
        if (ResponseErrors.isFromSomebodyElse(cluster, peer.peer().id(), response)) {
            if (!isProbe) {
                peer.wrongAddresses().add(remote);
            }
        } else if (HttpStatus.isSuccess(response.getStatus())
                && RejectionReason.isFromMember(cluster, response.getHeaders()::get)) {
            if (!isProbe) {
                peer.wrongAddresses().remove(remote.getAddress());
            }
            if (dns.apply(request.getHost()).contains(remote.getAddress())) {
                peer.source().recordResolvedResponse(remote.getAddress(), Incarnation.of(response.getHeaders()::get));
            } else {
                peer.source().recordOtherResponse(remote.getAddress(), request.getHost());
            }
        }
    }
}
