package dev.rafthttp.sidecar;

import dev.rafthttp.admin.events.EventsApi;
import dev.rafthttp.admin.faults.FaultsApi;
import dev.rafthttp.admin.http.BodyType;
import dev.rafthttp.admin.http.Health;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.RejectedRequestException;
import dev.rafthttp.admin.http.RejectionLog;
import dev.rafthttp.admin.http.RequestBody;
import dev.rafthttp.admin.http.SnapshotRateApi;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.metrics.MetricsApi;
import dev.rafthttp.admin.safety.SafetyWatch;
import dev.rafthttp.admin.tap.Tap;
import dev.rafthttp.sidecar.messages.FrameBatch;
import dev.rafthttp.sidecar.messages.NodeLink;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.sidecar.messages.PostedFrames;
import dev.rafthttp.sidecar.messages.PostedJson;
import dev.rafthttp.sidecar.messages.PostedMessages;
import dev.rafthttp.sidecar.peers.PeersApi;
import dev.rafthttp.sidecar.snapshots.SnapshotsApi;
import dev.rafthttp.sidecar.status.NodeStatus;
import java.util.Optional;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Takes the node's requests, and passes each on to the object that handles it, according to its path. */
public final class NodeApi extends Handler.Wrapper {
    private final Outgoing outgoing;
    private final NodeLink link;
    private final PeersApi peers;
    private final NodeStatus status;
    private final EventsApi events;
    private final Tap tap;
    private final SafetyWatch safety;
    private final FaultsApi faults;
    private final SnapshotRateApi snapshotRate;
    private final MetricsApi metrics;
    private final Health health;
    private final Object version;

    /**
     * @param snapshots gets the requests whose path is not known here
     * @param version the response to {@code GET /version}
     */
    public NodeApi(
            Outgoing outgoing,
            NodeLink link,
            PeersApi peers,
            NodeStatus status,
            EventsApi events,
            SnapshotsApi snapshots,
            Tap tap,
            SafetyWatch safety,
            FaultsApi faults,
            SnapshotRateApi snapshotRate,
            MetricsApi metrics,
            Health health,
            Object version) {
        super(snapshots);
        this.outgoing = outgoing;
        this.link = link;
        this.peers = peers;
        this.status = status;
        this.events = events;
        this.tap = tap;
        this.safety = safety;
        this.faults = faults;
        this.snapshotRate = snapshotRate;
        this.metrics = metrics;
        this.health = health;
        this.version = version;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String path = Request.getPathInContext(request);
        if (path.startsWith(PeersApi.PATH + "/")) {
            peers.handle(path.substring(PeersApi.PATH.length() + 1), request, response, callback);
            return true;
        }
        switch (path) {
            case "/v1/messages" -> messages(request, response, callback);
            case PeersApi.PATH -> peers.handleAll(request, response, callback);
            case EventsApi.PATH -> events.handle(request, response, callback);
            case Tap.PATH -> tap.handle(request, response, callback);
            case FaultsApi.PATH -> faults.handle(request, response, callback);
            case SnapshotRateApi.PATH -> snapshotRate.handle(request, response, callback);
            case SafetyWatch.PATH -> safety.handle(request, response, callback);
            case "/v1/status" -> Json.get(request, response, callback, status.whole(RejectionLog.counts(request)));
            case MetricsApi.PATH -> metrics.handle(request, response, callback);
            case "/version" -> Json.get(request, response, callback, version);
            case Health.PATH -> health.handle(request, response, callback);
            case "/readyz" -> ready(request, response, callback);
            default -> {
                return super.handle(request, response, callback);
            }
        }
        return true;
    }

    /**
     * Some requests write a file, or close connections, before they return. Without this method Jetty would ask the
     * wrapped handler.
     */
    @Override
    public InvocationType getInvocationType() {
        return InvocationType.BLOCKING;
    }

    /**
     * Reports whether a node is attached. Nothing else can be missing, because the sidecar listens for peers before it
     * opens this API.
     */
    private void ready(Request request, Response response, Callback callback) {
        Optional<String> missing =
                link.isAttached() ? Optional.empty() : Optional.of("no node is attached: expected " + link.expected());
        health.handleReady(request, response, callback, missing);
    }

    private void messages(Request request, Response response, Callback callback) {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD", "POST")) {
            return;
        }
        if (HttpMethod.POST.is(request.getMethod())) {
            post(request, response, callback);
        } else {
            link.read(request, response, callback);
        }
    }

    private void post(Request request, Response response, Callback callback) {
        outgoing.track(request);
        PostedMessages posted = new PostedMessages(outgoing, request, response, callback);
        if (outgoing.isClosing()) {
            posted.refuse(HttpStatus.SERVICE_UNAVAILABLE_503, "the sidecar is closing: expected no more messages");
            return;
        }
        try {
            String type = BodyType.check(request, FrameBatch.CONTENT_TYPE, MessageJson.CONTENT_TYPE);
            boolean isFrames = type.equals(FrameBatch.CONTENT_TYPE);
            new RequestBody(request, isFrames ? new PostedFrames(posted) : new PostedJson(posted)).run();
        } catch (RejectedRequestException e) {
            posted.refuse(Json.statusOf(e), String.valueOf(e.getMessage()));
        }
    }
}
