package dev.rafthttp.relay;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.admin.http.JsonBody;
import dev.rafthttp.admin.http.PathId;
import dev.rafthttp.admin.http.Rejections;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code /v1/members}, which lists, adds, updates and removes the routed members. */
final class MembersApi extends Handler.Abstract {
    static final String PATH = "/v1/members";

    private final Topology topology;
    private final Membership membership;
    private final Optional<MembershipWatcher> cluster;

    /** @param cluster empty if the relay does not follow its cluster */
    MembersApi(Topology topology, Membership membership, Optional<MembershipWatcher> cluster) {
        this.topology = topology;
        this.membership = membership;
        this.cluster = cluster;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        String path = Request.getPathInContext(request);
        if (path.equals(PATH)) {
            Json.get(request, response, callback, Map.of("members", membership.documents()));
        } else if (!path.startsWith(PATH + "/")) {
            return false;
        } else if (Json.isAllowed(request, response, callback, "GET", "HEAD", "PUT", "DELETE")) {
            try {
                handleOne(PathId.parse(path.substring(PATH.length() + 1)), request, response, callback);
            } catch (IllegalArgumentException | CannotRunException e) {
                Rejections.respond(request, response, callback, Json.statusOf(e), Json.errorOf(e.getMessage()));
            }
        }
        return true;
    }

    private void handleOne(MemberId id, Request request, Response response, Callback callback) {
        if (HttpMethod.PUT.is(request.getMethod())) {
            JsonBody.read(
                    request,
                    response,
                    callback,
                    "a JSON object with name, frontend and " + topology.nextHopName(id),
                    body -> Json.respond(response, callback, HttpStatus.OK_200, put(id, body)));
        } else if (HttpMethod.DELETE.is(request.getMethod())) {
            remove(id);
            response.setStatus(HttpStatus.NO_CONTENT_204);
            callback.succeeded();
        } else {
            Optional<MemberDocument> member = find(id);
            if (member.isPresent()) {
                Json.respond(response, callback, HttpStatus.OK_200, member.get());
            } else {
                Json.error(response, callback, HttpStatus.NOT_FOUND_404, "unknown member " + id + "; see GET " + PATH);
            }
        }
    }

    private Optional<MemberDocument> find(MemberId id) {
        return membership.find(id).map(member -> MemberDocument.of(member, topology));
    }

    private MemberDocument put(MemberId id, JsonObject body) {
        if (!body.has("name") || !body.has("frontend")) {
            cluster.ifPresent(watcher -> watcher.awaitListed(id));
        }
        Optional<MemberDocument> known = cluster.flatMap(watcher -> watcher.nameOf(id))
                .map(name -> find(id).orElseGet(() -> MemberDocument.unrouted(id, name)));
        RelayMember member = MemberDocument.parse(id, body, topology, known);
        membership.put(member);
        return MemberDocument.of(member, topology);
    }

    /** An unknown ID is not an error, because other members may still list it. */
    private void remove(MemberId id) {
        if (topology.isLocal(id)) {
            throw new IllegalArgumentException(
                    "cannot remove member " + id + ": it is the local member; stop the relay instead");
        }
        membership.remove(id);
    }
}
