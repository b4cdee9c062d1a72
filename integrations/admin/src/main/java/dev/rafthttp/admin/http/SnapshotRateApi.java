package dev.rafthttp.admin.http;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rafthttp.transport.JettyRaftTransport;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code GET} and {@code PUT /v1/snapshot-rate}, which read and set the outbound snapshot rate limit. Changes
 * are not persisted across restarts. Thread-safe.
 */
public final class SnapshotRateApi {
    public static final String PATH = "/v1/snapshot-rate";

    /**
     * The maximum configurable rate, in bytes per second. It is below 2^53, so that every JSON parser can represent it
     * exactly.
     */
    private static final long MAX_RATE = 1_000_000_000_000_000L;

    private static final String FORM = "{\"bytesPerSecond\": N}, where N is between "
            + JettyRaftTransport.MIN_SNAPSHOT_RATE + " and " + MAX_RATE + ", or 0 for no limit";

    private record Rate(long bytesPerSecond) {}

    private SnapshotRateApi() {}

    public static void handle(JettyRaftTransport transport, Request request, Response response, Callback callback) {
        if (!Json.isAllowed(request, response, callback, "GET", "HEAD", "PUT")) {
            return;
        }
        Runnable respond =
                () -> Json.respond(response, callback, HttpStatus.OK_200, new Rate(transport.snapshotRate()));
        if (HttpMethod.PUT.is(request.getMethod())) {
            JsonBody.read(request, response, callback, FORM, body -> {
                transport.setSnapshotRate(parse(body));
                respond.run();
            });
        } else {
            respond.run();
        }
    }

    private static long parse(JsonObject body) {
        long rate = body.size() == 1 ? integerValue(body.get("bytesPerSecond")) : -1;
        if (rate != 0 && (rate < JettyRaftTransport.MIN_SNAPSHOT_RATE || rate > MAX_RATE)) {
            throw new IllegalArgumentException("invalid snapshot rate " + body + ": expected " + FORM);
        }
        return rate;
    }

    /**
     * Returns the value as an integer, or -1 if it is not one. As in JSON Schema, {@code 5.0} and {@code 5e6} are
     * integers.
     */
    private static long integerValue(@Nullable JsonElement value) {
        if (!(value instanceof JsonPrimitive number && number.isNumber())) {
            return -1;
        }
        try {
            return number.getAsBigDecimal().longValueExact();
        } catch (ArithmeticException | NumberFormatException notInteger) {
            return -1;
        }
    }
}
