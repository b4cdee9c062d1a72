package dev.rafthttp.sidecar.messages;

import dev.rafthttp.admin.http.BodyType;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.RejectedRequestException;
import dev.rafthttp.admin.http.RequestBody;
import dev.rafthttp.admin.json.MessageJson;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code /v1/messages}, which the node uses to send and receive messages. */
public final class MessagesApi extends Handler.Abstract {
    private final Outgoing outgoing;
    private final NodeLink link;
    private final LargeSnapshot.Factory largeSnapshots;

    public MessagesApi(Outgoing outgoing, LargeSnapshot.Factory largeSnapshots, NodeLink link) {
        this.largeSnapshots = largeSnapshots;
        this.outgoing = outgoing;
        this.link = link;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        String path = Request.getPathInContext(request);
        if (path.equals("/v1/messages/snapshots")) {
            if (Json.isAllowed(request, response, callback, "GET", "HEAD")) {
                link.readSnapshots(request, response, callback);
            }
            return true;
        }
        if (!path.equals("/v1/messages")) {
            return false;
        }
        if (HttpMethod.POST.is(request.getMethod())) {
            post(request, response, callback);
        } else if (Json.isAllowed(request, response, callback, "GET", "HEAD", "POST")) {
            link.read(request, response, callback);
        }
        return true;
    }

    private void post(Request request, Response response, Callback callback) {
        outgoing.track(request);
        PostedMessages posted = new PostedMessages(outgoing, largeSnapshots, request, response, callback);
        if (outgoing.isClosing()) {
            posted.reject(HttpStatus.SERVICE_UNAVAILABLE_503, "cannot accept messages: the sidecar is shutting down");
            return;
        }
        try {
            String type = BodyType.check(request, FrameBatch.CONTENT_TYPE, MessageJson.CONTENT_TYPE);
            boolean isFrames = type.equals(FrameBatch.CONTENT_TYPE);
            new RequestBody(request, isFrames ? new PostedFrames(posted) : new PostedJson(posted)).run();
        } catch (RejectedRequestException e) {
            posted.reject(Json.statusOf(e), String.valueOf(e.getMessage()));
        }
    }
}
