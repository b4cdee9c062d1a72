package dev.rafthttp.kvstore.kv;

import com.google.gson.JsonObject;
import java.util.Optional;
import java.util.Set;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Serves a member's status and health checks. {@code GET /status} returns the Raft state. {@code GET /healthz} returns
 * 200 while the process is running. {@code GET /readyz} returns 200 if the member is connected and has caught up
 * with a leader, and otherwise 503 with the reason.
 */
final class StateHandler extends Handler.Abstract {
    private static final String STATUS = "/status";
    private static final String HEALTH = "/healthz";
    private static final String READY = "/readyz";
    private static final Set<String> PATHS = Set.of(STATUS, HEALTH, READY);

    private final KvNode node;
    private final String name;

    /** Responds while the member has no Raft node. At its first start, that lasts until all members are running. */
    static final class Waiting extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            if (HEALTH.equals(request.getHttpURI().getDecodedPath())) {
                ok(response, callback);
            } else {
                error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, "the member has not started yet");
            }
            return true;
        }
    }

    StateHandler(KvNode node, String name) {
        this.node = node;
        this.name = name;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        String path = request.getHttpURI().getDecodedPath();
        if (path == null || !PATHS.contains(path)) {
            return false;
        }
        if (!HttpMethod.GET.is(request.getMethod())) {
            response.getHeaders().put(HttpHeader.ALLOW, "GET");
            error(response, callback, HttpStatus.METHOD_NOT_ALLOWED_405, "method not allowed; use GET");
            return true;
        }
        switch (path) {
            case STATUS -> Json.respond(response, callback, HttpStatus.OK_200, json(node.replica()));
            case READY -> ready(response, callback);
            default -> ok(response, callback);
        }
        return true;
    }

    private JsonObject json(Replica replica) {
        JsonObject json = new JsonObject();
        json.addProperty("id", node.id().toString());
        json.addProperty("name", name);
        json.addProperty("leader", node.leader().map(Object::toString).orElse(null));
        json.addProperty("term", node.term());
        json.addProperty("appliedIndex", replica.appliedIndex());
        json.addProperty("keys", replica.entries().size());
        json.addProperty("digest", replica.digest());
        return json;
    }

    private void ready(Response response, Callback callback) {
        Optional<String> notReadyReason = node.notReadyReason();
        if (notReadyReason.isPresent()) {
            error(response, callback, HttpStatus.SERVICE_UNAVAILABLE_503, notReadyReason.get());
        } else {
            ok(response, callback);
        }
    }

    private static void ok(Response response, Callback callback) {
        JsonObject json = new JsonObject();
        json.addProperty("ok", true);
        Json.respond(response, callback, HttpStatus.OK_200, json);
    }

    private static void error(Response response, Callback callback, int status, String message) {
        JsonObject json = new JsonObject();
        json.addProperty("error", message);
        Json.respond(response, callback, status, json);
    }
}
