package dev.rafthttp.admin.http;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Components;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Responds to a request before the end of its body, and then discards the rest. Closing a connection with unread bytes
 * would reset it, and a client that writes its whole body before it reads would lose the response.
 */
public final class Rejections {
    /** nginx's {@code lingering_time}. */
    private static final Duration LINGER = Duration.ofSeconds(30);

    /** One portion per pause is about 1 Gbit/s. A client that never stops would otherwise get a whole core. */
    private static final int PORTION_BYTES = 1 << 20;

    private static final Duration PAUSE = Duration.ofMillis(10);

    private Rejections() {}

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
        RejectionLog.refused(request, status, error.get("error").getAsString());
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
        if (!request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING) && request.getLength() <= 0) {
            return exchange;
        }
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        return Callback.from(() -> readRest(request, exchange), exchange::failed);
    }

    /** Discards the rest of a body after the response has been written, and then ends the exchange. */
    public static void readRest(Request request, Callback exchange) {
        Components components = request.getComponents();
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        // The timer only closes the connection, and the reader ends the exchange. Jetty itself reads when an exchange
        // ends, and two threads must never read one connection.
        Scheduler.Task timer = components.getScheduler().schedule(connection::close, LINGER);
        AtomicLong sincePause = new AtomicLong();
        Content.Sink discard = (isLast, bytes, written) -> {
            if (sincePause.addAndGet(RequestBody.CHUNK_BYTES + bytes.remaining()) < PORTION_BYTES) {
                written.succeeded();
            } else {
                sincePause.set(0);
                components
                        .getScheduler()
                        .schedule(() -> components.getExecutor().execute(written::succeeded), PAUSE);
            }
        };
        Content.copy(request, discard, Callback.from(timer::cancel, exchange));
    }
}
