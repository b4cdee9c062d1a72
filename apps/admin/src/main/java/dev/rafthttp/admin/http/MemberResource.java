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

/** Handles a list of members, and {@code GET}, {@code PUT} and {@code DELETE} of {@code LIST/HEX}. */
public abstract class MemberResource extends Handler.Abstract {
    private final String list;
    private final String kind;

    /**
     * @param list the path of the list
     * @param kind what the list contains, for errors
     */
    protected MemberResource(String list, String kind) {
        this.list = list;
        this.kind = kind;
    }

    /** Handles a request for the whole list. */
    protected abstract void handleList(Request request, Response response, Callback callback);

    /** Describes the expected body of a PUT, for errors. */
    protected abstract String form(MemberId id);

    /** The document of a member; empty if there is none. */
    protected abstract Optional<?> find(MemberId id);

    /**
     * Adds a member, or changes it.
     *
     * @param body the body of the request
     * @return the document of the member
     * @throws IllegalArgumentException if the body is wrong
     * @throws CannotListenException if a port is in use
     * @throws CannotRunException if the change cannot be written to disk
     */
    protected abstract Object put(MemberId id, JsonObject body);

    /**
     * Removes a member. It need not be in the list, because other members may still know it.
     *
     * @throws IllegalArgumentException if it cannot be removed
     * @throws CannotRunException if the change cannot be written to disk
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
        Json.error(
                response, callback, HttpStatus.NOT_FOUND_404, kind + " " + id + " is unknown: expected one of " + list);
    }
}
