package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Rejects requests sent by this relay, which would loop forever if a next hop pointed to one of its frontends.
 * Configuration checks cannot detect loops caused by NAT or DNS changes.
 *
 * <p>Forwarded requests identify the relay in {@code Via} (RFC 9110). Posts and snapshots carry the transport's
 * incarnation instead. Streams need no marker: a looped stream request finds its link already attached or pending, and
 * fails.
 */
final class LoopGuard extends Handler.Wrapper {
    private final RateLimitedLogger rejections = new RateLimitedLogger(LoopGuard.class);
    private final String relay;
    private final Predicate<Incarnation> isOwn;
    private final MemberId proxied;

    /**
     * @param relay this relay's pseudonym in the {@code Via} header
     * @param isOwn tests whether an incarnation belongs to one of this relay's transports
     * @param proxied the member that the frontend represents
     */
    LoopGuard(String relay, Predicate<Incarnation> isOwn, MemberId proxied, Handler frontend) {
        super(frontend);
        this.relay = relay;
        this.isOwn = isOwn;
        this.proxied = proxied;
    }

    private boolean isOwnPost(Request request) {
        Incarnation sender = Incarnation.of(request.getHeaders()::get);
        return sender != null
                && !String.valueOf(request.getHttpURI().getPath()).startsWith(Protocol.STREAM_PATH)
                && isOwn.test(sender);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        boolean isOurs =
                request.getHeaders().getValuesList(HttpHeader.VIA).stream().anyMatch(via -> via.contains(relay));
        if (!isOurs && !isOwnPost(request)) {
            return super.handle(request, response, callback);
        }
        rejections.warn(
                "forwarding loop detected for {} {}: the next hop for member {} is this relay;"
                        + " set the next hop to the member's listen address",
                request.getMethod(),
                request.getHttpURI().getPath(),
                proxied);
        response.setStatus(HttpStatus.LOOP_DETECTED_508);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "text/plain; charset=utf-8");
        Content.Sink.write(
                response,
                true,
                "forwarding loop detected at the frontend of member " + proxied + "\n",
                Rejections.lingering(request, response, callback));
        return true;
    }
}
