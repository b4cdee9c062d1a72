package dev.rafthttp.internal.client;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.peer.common.Incarnation;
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
 * Offers each peer's {@link SourceAddress} to the HTTP client, and reports back where the peer responds. Thread-safe.
 *
 * @param sources returns a member's source address, or empty if the member is unknown
 * @param dns returns the last resolved addresses of a host, without blocking
 */
record SourceFallback(
        ClusterId cluster, Function<MemberId, Optional<SourceAddress>> sources, Function<String, List<InetAddress>> dns)
        implements AnyHostClient.Fallback {

    @Override
    public Optional<InetAddress> addressOf(MemberId member) {
        return sources.apply(member).map(SourceAddress::get);
    }

    @Override
    public void onHeaders(Response response) {
        Request request = response.getRequest();
        if (request.getTag() instanceof MemberId member
                && isSuccessFrom(member, response)
                && request.getConnection().getRemoteSocketAddress() instanceof InetSocketAddress remote) {
            sources.apply(member).ifPresent(source -> {
                if (dns.apply(request.getHost()).contains(remote.getAddress())) {
                    source.recordResolvedResponse(Incarnation.of(response.getHeaders()::get));
                } else {
                    source.recordOtherResponse(remote.getAddress(), request.getHost());
                }
            });
        }
    }

    /** A stale address may belong to another member. That member accepts only probes, and names itself in response. */
    private boolean isSuccessFrom(MemberId member, Response response) {
        String responder = response.getHeaders().get(Protocol.SERVER_FROM);
        return HttpStatus.isSuccess(response.getStatus())
                && RejectionReason.isFromMember(cluster, response.getHeaders()::get)
                && (responder == null || responder.equals(member.toString()));
    }
}
