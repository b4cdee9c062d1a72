package dev.rafthttp.admin.http;

import com.google.gson.JsonObject;
import dev.rafthttp.internal.jetty.LingeringClose;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Responds to requests before the end of their bodies, and then reads the rest of the bodies. {@link LingeringClose} explains
 * why.
 */
public final class RefusedBody {
    private RefusedBody() {}

    /** Responds with an error, logs it, and reads the rest of the body. */
    public static void refuse(Request request, Response response, Callback callback, int status, JsonObject error) {
        log(request, status, error);
        respond(request, response, callback, status, error);
    }

    /** As {@link #refuse}, with only the error. */
    public static void refuse(Request request, Response response, Callback callback, int status, String error) {
        refuse(request, response, callback, status, Json.errorOf(error));
    }

    /**
     * Ends a request of which the rest of the body cannot be read. Responds to it if the body breaks the rules of HTTP. If
     * the connection is lost, there is no response.
     *
     * @param offset how many bytes of the body have been read
     * @param withError makes the JSON of the response from the text of the error
     */
    public static void unreadable(
            Request request,
            Response response,
            Callback callback,
            Throwable cause,
            long offset,
            Function<String, JsonObject> withError) {
        if (!(cause instanceof HttpException)) {
            callback.failed(cause);
            return;
        }
        JsonObject error = withError.apply("the body cannot be read after offset " + offset
                + ": expected a body as in HTTP/1.1, but: " + cause.getMessage());
        log(request, HttpStatus.BAD_REQUEST_400, error);
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        Json.respond(response, callback, HttpStatus.BAD_REQUEST_400, error);
    }

    private static void log(Request request, int status, JsonObject error) {
        RefusalLog.refused(request, status, error.get("error").getAsString());
    }

    /** Responds, and reads the rest of the body. */
    public static void respond(Request request, Response response, Callback callback, int status, JsonObject json) {
        Json.respond(response, lingering(request, response, callback), status, json);
    }

    /**
     * Prepares a response that is written before the end of the body, and after which the connection is closed.
     *
     * @return to be called when the response has been written. It reads the rest of the body, and then ends the
     *     exchange
     */
    public static Callback lingering(Request request, Response response, Callback exchange) {
        Components components = request.getComponents();
        return LingeringClose.lingering(
                request.getHeaders(),
                response.getHeaders(),
                request,
                request.getConnectionMetaData().getConnection().getEndPoint(),
                components.getExecutor(),
                components.getScheduler(),
                exchange);
    }

    /**
     * Ends an exchange whose response was written before the end of the body. Reads the rest of the body first. If the
     * body is complete, the connection can be used again.
     */
    public static void readRest(Request request, Callback exchange) {
        Components components = request.getComponents();
        LingeringClose.discard(
                request,
                request.getConnectionMetaData().getConnection().getEndPoint(),
                components.getExecutor(),
                components.getScheduler(),
                exchange);
    }
}
