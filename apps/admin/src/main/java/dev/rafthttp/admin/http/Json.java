package dev.rafthttp.admin.http;

import com.google.gson.JsonObject;
import dev.rafthttp.admin.json.Documents;
import java.util.List;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/** Responds to requests with JSON. */
public final class Json {
    private Json() {}

    /**
     * Handles {@code GET} and {@code HEAD}, and refuses other methods.
     *
     * @param document a record that {@link Documents} can write
     */
    public static void get(Request request, Response response, Callback callback, Object document) {
        if (isAllowed(request, response, callback, "GET", "HEAD")) {
            respond(response, callback, HttpStatus.OK_200, document);
        }
    }

    /** Responds with a document. */
    public static void respond(Response response, Callback callback, int status, Object document) {
        response.setStatus(status);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
        Content.Sink.write(response, true, Documents.text(document), callback);
    }

    /** The document {@code {"error": "…"}}. The message names the wrong value and what is expected. */
    public static JsonObject errorOf(@Nullable String message) {
        JsonObject error = new JsonObject();
        error.addProperty("error", message);
        return error;
    }

    /** Responds with an error. The request must have no body, or its body must have been read. */
    public static void error(Response response, Callback callback, int status, @Nullable String message) {
        respond(response, callback, status, errorOf(message));
    }

    /** The HTTP status for an exception with which a request failed. */
    public static int statusOf(RuntimeException failure) {
        if (failure instanceof RejectedRequestException refused) {
            return refused.status();
        }
        if (failure instanceof CannotListenException) {
            return HttpStatus.CONFLICT_409;
        }
        return failure instanceof IllegalArgumentException
                ? HttpStatus.BAD_REQUEST_400
                : HttpStatus.INTERNAL_SERVER_ERROR_500;
    }

    /** Whether a request has one of these methods. If not, responds to it with 405. */
    public static boolean isAllowed(Request request, Response response, Callback callback, String... methods) {
        List<String> allowed = List.of(methods);
        if (allowed.contains(request.getMethod())) {
            return true;
        }
        String all = String.join(", ", allowed);
        response.getHeaders().put(HttpHeader.ALLOW, all);
        Rejections.respond(
                request,
                response,
                callback,
                HttpStatus.METHOD_NOT_ALLOWED_405,
                errorOf("method " + request.getMethod() + ": expected " + all));
        return false;
    }

    /**
     * Begins a response that lasts as long as its connection.
     *
     * @return false if the request is a HEAD, whose response has been sent
     */
    public static boolean begins(Request request, Response response, Callback callback, String type) {
        response.setStatus(HttpStatus.OK_200);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, type);
        response.getHeaders().put(HttpHeader.CACHE_CONTROL, "no-store");
        if (HttpMethod.HEAD.is(request.getMethod())) {
            callback.succeeded();
            return false;
        }
        return true;
    }
}
