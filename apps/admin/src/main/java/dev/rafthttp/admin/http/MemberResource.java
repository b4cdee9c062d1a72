package dev.rafthttp.admin.http;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.CannotRunException;
import java.util.Optional;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Base handler for a collection of members. Supports {@code GET}, {@code PUT} and {@code DELETE} on individual members.
 */
public abstract class MemberResource extends Handler.Abstract {
    private final String list;
    private final String kind;

    /**
     * @param list the collection path
     * @param kind the element name, for error messages
     */
    protected MemberResource(String list, String kind) {
        this.list = list;
        this.kind = kind;
    }

    /** Handles a request for the collection. */
    protected abstract void handleList(Request request, Response response, Callback callback);

    /** Describes the expected PUT body, for error messages. */
    protected abstract String form(MemberId id);

    /** Returns the member's JSON document, or empty if the member is unknown. */
    protected abstract Optional<?> find(MemberId id);

    /**
     * Adds or updates a member.
     *
     * @param body the request body
     * @return the member's JSON document
     * @throws IllegalArgumentException if the body is invalid
     * @throws CannotListenException if a port is in use
     * @throws CannotRunException if the change cannot be persisted
     */
    protected abstract Object put(MemberId id, JsonObject body);

    /**
     * Removes a member. An unknown ID is not an error, because other members may still list that member as part of the
     * cluster.
     *
     * @throws IllegalArgumentException if the member cannot be removed
     * @throws CannotRunException if the change cannot be persisted
     */
    protected abstract void remove(MemberId id);

    @Override
    public final boolean handle(Request request, Response response, Callback callback) {
        String path = Request.getPathInContext(request);
        if (path.equals(list)) {
            handleList(request, response, callback);
        } else if (!path.startsWith(list + "/")) {
            return false;
        } else if (Json.isAllowed(request, response, callback, "GET", "HEAD", "PUT", "DELETE")) {
            try {
                handleOne(PathId.parse(path.substring(list.length() + 1)), request, response, callback);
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
                    form(id),
                    body -> Json.respond(response, callback, HttpStatus.OK_200, put(id, body)));
        } else if (HttpMethod.DELETE.is(request.getMethod())) {
            remove(id);
            response.setStatus(HttpStatus.NO_CONTENT_204);
            callback.succeeded();
        } else {
            Optional<?> member = find(id);
            if (member.isPresent()) {
                Json.respond(response, callback, HttpStatus.OK_200, member.get());
            } else {
                unknown(id, response, callback);
            }
        }
    }

    private void unknown(MemberId id, Response response, Callback callback) {
        Json.error(response, callback, HttpStatus.NOT_FOUND_404, "unknown " + kind + " " + id + "; see GET " + list);
    }
}
