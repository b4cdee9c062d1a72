package dev.rafthttp.admin.http;

import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.CannotRunException;
import java.util.Optional;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Handles one member of a list by its ID: {@code GET}, {@code PUT} and {@code DELETE} of {@code LIST/HEX}. */
public abstract class MemberResource {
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

    /**
     * Handles a request. A PUT gets a response when its body has arrived.
     *
     * @param hex the part of the path after the list
     */
    public final void handle(String hex, Request request, Response response, Callback callback) {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD", "PUT", "DELETE")) {
            return;
        }
        try {
            handle(PathId.parse(hex), request, response, callback);
        } catch (IllegalArgumentException | CannotRunException e) {
            Rejections.respond(
                    request, response, callback, Json.statusOf(e), Json.errorOf(String.valueOf(e.getMessage())));
        }
    }

    private void handle(MemberId id, Request request, Response response, Callback callback) {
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
