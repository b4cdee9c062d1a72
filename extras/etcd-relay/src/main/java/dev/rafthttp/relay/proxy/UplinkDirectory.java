package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.relay.discovery.MemberListClient;
import java.net.URI;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Helps a relay discover members that were added while the relay was down. When a request to the uplink is rejected
 * because its sender is unknown, this handler reports the sender's ID. It also returns the known uplink URLs to other
 * relays that request them.
 */
final class UplinkDirectory extends Handler.Wrapper {
    private static final Pattern MEMBER_ID = Pattern.compile("[1-9a-f][0-9a-f]{0,15}");

    private final Supplier<Map<MemberId, URI>> uplinks;
    private final Consumer<MemberId> rejected;

    UplinkDirectory(Supplier<Map<MemberId, URI>> uplinks, Consumer<MemberId> rejected, Handler next) {
        super(next);
        this.uplinks = uplinks;
        this.rejected = rejected;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        if (request.getHeaders().contains(MemberListClient.UPLINKS)
                && Protocol.MEMBERS_PATH.equals(request.getHttpURI().getPath())) {
            uplinks.get().forEach((id, url) -> response.getHeaders().add(MemberListClient.UPLINKS, id + "=" + url));
        }
        String from = request.getHeaders().get(Protocol.SERVER_FROM);
        if (from != null && MEMBER_ID.matcher(from).matches()) {
            Request.addCompletionListener(request, failure -> {
                // This status implies that the cluster ID and the certificate chain were accepted.
                if (response.getStatus() == RejectionReason.SENDER_NOT_FOUND.status()
                        && response.getHeaders().contains(Protocol.CLUSTER_ID)) {
                    rejected.accept(MemberId.parse(from));
                }
            });
        }
        return super.handle(request, response, callback);
    }
}
