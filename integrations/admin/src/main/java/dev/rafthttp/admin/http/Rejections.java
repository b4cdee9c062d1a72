package dev.rafthttp.admin.http;

import com.google.gson.JsonObject;
import dev.rafthttp.internal.http.AcceptedEndPoint;
import dev.rafthttp.internal.http.LingeringClose;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;

/** Sends an API error before the request body is fully read, and then starts a {@link LingeringClose}. */
public final class Rejections {
    /** How long to keep discarding a request body. Matches nginx's default {@code lingering_time}. */
    private static final Duration LINGER = Duration.ofSeconds(30);

    private Rejections() {}

    /** Logs the error, sends it as the response, and discards the remaining body. */
    public static void reject(Request request, Response response, Callback callback, int status, String error) {
        RejectionLog.record(request, status, error);
        respond(request, response, callback, status, Json.errorOf(error));
    }

    /**
     * Handles a failure to read the request body. Responds with 400 if the body is malformed HTTP, and fails the
     * callback otherwise.
     *
     * @param offset the number of body bytes read so far
     */
    static void unreadable(Request request, Response response, Callback callback, Throwable cause, long offset) {
        if (!(cause instanceof HttpException)) {
            callback.failed(cause);
            return;
        }
        String error = "malformed HTTP request body at offset " + offset + ": " + cause.getMessage();
        RejectionLog.record(request, HttpStatus.BAD_REQUEST_400, error);
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        Json.error(response, callback, HttpStatus.BAD_REQUEST_400, error);
    }

    /** Sends the response and discards the remaining request body. */
    public static void respond(Request request, Response response, Callback callback, int status, JsonObject json) {
        Json.respond(response, lingering(request, response, callback), status, json);
    }

    /**
     * Prepares an early response. If the request has a body, the connection is closed after the exchange.
     *
     * @return the callback for the response write, which discards the remaining body and completes the exchange
     */
    public static Callback lingering(Request request, Response response, Callback exchange) {
        if (!request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING) && request.getLength() <= 0) {
            return exchange;
        }
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        return Callback.from(() -> discardBody(request, exchange), exchange::failed);
    }

    /** Discards the remaining request body and completes the exchange. Call after the response has been written. */
    private static void discardBody(Request request, Callback exchange) {
        Components components = request.getComponents();
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        Scheduler scheduler = components.getScheduler();
        Scheduler.Task timeout = scheduler.schedule(connection::close, LINGER);
        new LingeringClose(connection, Callback.from(timeout::cancel, exchange))
                .readThrottled(
                        request,
                        AcceptedEndPoint.executorOf(connection, components.getExecutor()),
                        (task, nanos) -> scheduler.schedule(task, nanos, TimeUnit.NANOSECONDS));
    }
}
