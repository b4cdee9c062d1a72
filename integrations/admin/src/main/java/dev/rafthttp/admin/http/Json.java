package dev.rafthttp.admin.http;

import com.google.gson.JsonObject;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.internal.protocol.Protocol;
import java.util.List;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/** Helpers for JSON responses. */
public final class Json {
    private Json() {}

    /**
     * Responds to {@code GET} and {@code HEAD} with a document, and rejects other methods.
     *
     * @param document a record that {@link Documents} can serialize
     */
    public static void get(Request request, Response response, Callback callback, Object document) {
        if (isAllowed(request, response, callback, "GET", "HEAD")) {
            respond(response, callback, HttpStatus.OK_200, document);
        }
    }

    /** Sends a document as a JSON response. */
    public static void respond(Response response, Callback callback, int status, Object document) {
        response.setStatus(status);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
        Content.Sink.write(response, true, Documents.text(document), callback);
    }

    /** Returns the error body {@code {"error": message}}. */
    public static JsonObject errorOf(@Nullable String message) {
        JsonObject error = new JsonObject();
        error.addProperty("error", message);
        return error;
    }

    /** Sends an error response. The request body, if any, must have been consumed. */
    public static void error(Response response, Callback callback, int status, @Nullable String message) {
        respond(response, callback, status, errorOf(message));
    }

    /** Maps an exception to an HTTP status code. */
    public static int statusOf(RuntimeException failure) {
        if (failure instanceof RejectedRequestException rejected) {
            return rejected.status();
        }
        if (failure instanceof CannotListenException) {
            return HttpStatus.CONFLICT_409;
        }
        return failure instanceof IllegalArgumentException
                ? HttpStatus.BAD_REQUEST_400
                : HttpStatus.INTERNAL_SERVER_ERROR_500;
    }

    /** Returns whether the request uses one of the given methods, and responds with 405 otherwise. */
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
                errorOf("method " + request.getMethod() + " is not allowed; use " + all));
        return false;
    }

    /**
     * Sets the status and headers of a streaming response.
     *
     * @return false for a HEAD request, in which case the response is already complete
     */
    public static boolean startStream(Request request, Response response, Callback callback, String type) {
        response.setStatus(HttpStatus.OK_200);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, type);
        response.getHeaders().put(HttpHeader.CACHE_CONTROL, "no-store");
        // nginx would otherwise hold the lines until its buffer is full.
        response.getHeaders().put(Protocol.ACCEL_BUFFERING, "no");
        if (HttpMethod.HEAD.is(request.getMethod())) {
            callback.succeeded();
            return false;
        }
        return true;
    }
}
