package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.util.RateLimitedLogger;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Refuses requests that this relay itself has sent. They come back if a next hop leads to a frontend of the relay,
 * and would circle without end. The options are checked for that, but an address translation, or a name that
 * changes, shows only here.
 *
 * <p>Every request that is passed on names the relay in {@code Via}, as RFC 9110 asks of a proxy. A post or
 * snapshot that a transport sends has the ID of that transport instead. Streams
 * need no mark: a stream that comes back, directly or through another relay, asks for a link that is attached
 * or waits already, and ends.
 */
final class LoopGuard extends Handler.Wrapper {
    private final RateLimitedLogger refusals = new RateLimitedLogger(LoopGuard.class);
    private final String relay;
    private final Predicate<String> isOwnInstance;
    private final MemberId proxied;

    /**
     * @param relay this run's name in {@code Via}
     * @param isOwnInstance whether an ID is that of one of this relay's transports
     * @param proxied the member at whose frontend it is
     */
    LoopGuard(String relay, Predicate<String> isOwnInstance, MemberId proxied, Handler frontend) {
        super(frontend);
        this.relay = relay;
        this.isOwnInstance = isOwnInstance;
        this.proxied = proxied;
    }

    private boolean isOwnPost(Request request) {
        String instance = request.getHeaders().get(Protocol.INSTANCE);
        return instance != null
                && !String.valueOf(request.getHttpURI().getPath()).startsWith(Protocol.STREAM_PATH)
                && isOwnInstance.test(instance);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        boolean isOurs =
                request.getHeaders().getValuesList(HttpHeader.VIA).stream().anyMatch(via -> via.contains(relay));
        if (!isOurs && !isOwnPost(request)) {
            return super.handle(request, response, callback);
        }
        refusals.warn(
                "{} {} has come back to this relay, at the frontend of member {}: its next hop is a frontend of the"
                        + " relay itself. Set the next hop to an address where a member listens",
                request.getMethod(),
                request.getHttpURI().getPath(),
                proxied);
        response.setStatus(HttpStatus.LOOP_DETECTED_508);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "text/plain; charset=utf-8");
        Content.Sink.write(
                response,
                true,
                "the relay's next hop is the relay itself, at the frontend of member " + proxied + "\n",
                Rejections.lingering(request, response, callback));
        return true;
    }
}
