package dev.rafthttp.admin.metrics;

import com.google.gson.stream.JsonWriter;
import dev.rafthttp.admin.http.Json;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Set;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;

/**
 * Responds to {@code GET /v1/history} with the samples of a {@link History}, and with only the newest if the request tells
 * which ones the client has. All other requests go to the rest of the API. Any thread.
 */
public final class HistoryApi extends Handler.Wrapper {
    private static final String PATH = "/v1/history";

    private static final String AFTER = "after";

    private final History history;

    public HistoryApi(History history, Handler api) {
        super(api);
        this.history = history;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        if (!Request.getPathInContext(request).equals(PATH)) {
            return super.handle(request, response, callback);
        }
        if (Json.isAllowed(request, response, callback, "GET", "HEAD")) {
            respond(request, response, callback);
        }
        return true;
    }

    private void respond(Request request, Response response, Callback callback) throws IOException {
        Instant after;
        try {
            after = after(Request.extractQueryParameters(request));
        } catch (IllegalArgumentException e) {
            Json.error(response, callback, HttpStatus.BAD_REQUEST_400, e.getMessage());
            return;
        }
        response.setStatus(HttpStatus.OK_200);
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
        Content.Sink.write(response, true, text(history.after(after)), callback);
    }

    private static Instant after(Fields query) {
        if (!Set.of(AFTER).containsAll(query.getNames())) {
            throw new IllegalArgumentException("query parameters " + query.getNames() + ": expected only " + AFTER);
        }
        String time = query.getValue(AFTER);
        if (time == null) {
            return Instant.MIN;
        }
        try {
            return Instant.parse(time);
        } catch (DateTimeParseException e) {
            throw new IllegalArgumentException(
                    AFTER + " " + time + ": expected a time of an earlier response, such as 2026-12-24T12:00:00Z", e);
        }
    }

    /** Written piece by piece, because the values of a large cluster would take much memory as objects. */
    private static String text(History.Samples samples) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonWriter json = new JsonWriter(text)) {
            json.beginObject();
            json.name("intervalSeconds").value(History.INTERVAL.toSeconds());
            json.name("windowSeconds").value(History.WINDOW.toSeconds());
            json.name("times").beginArray();
            for (Instant time : samples.times()) {
                json.value(time.toString());
            }
            json.endArray();
            json.name("series").beginArray();
            for (History.Series series : samples.series()) {
                write(series, json);
            }
            json.endArray();
            json.endObject();
        }
        return text + "\n";
    }

    private static void write(History.Series series, JsonWriter json) throws IOException {
        json.beginObject();
        json.name("metric").value(series.metric());
        json.name("labels").beginObject();
        Labels labels = series.labels();
        for (int i = 0; i < labels.size(); i++) {
            json.name(labels.getName(i)).value(labels.getValue(i));
        }
        json.endObject();
        json.name("values").beginArray();
        for (double value : series.values()) {
            if (Double.isNaN(value)) {
                json.nullValue();
            } else if (value == Math.rint(value)) {
                json.value((long) value);
            } else {
                json.value(value);
            }
        }
        json.endArray();
        json.endObject();
    }
}
