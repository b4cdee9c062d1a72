package dev.rafthttp.sidecar.examples;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.Tracer;
import java.io.BufferedReader;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/** Creates a span for each MsgApp that contains entries. The span ends when the follower acknowledges the entries. */
public final class TapSpans {
    private final Tracer tracer;
    private final Map<String, Span> open = new HashMap<>();

    public TapSpans(Tracer tracer) {
        this.tracer = tracer;
    }

    /** Reads the JSON lines of {@code GET /v1/tap} until the connection ends. */
    public void read(BufferedReader tap) {
        tap.lines()
                .filter(line -> !line.isBlank())
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .forEach(line -> {
                    if (line.has("missed")) {
                        open.clear();
                    } else {
                        onMessage(
                                line.getAsJsonObject("message"),
                                Instant.parse(line.get("time").getAsString()));
                    }
                });
    }

    private void onMessage(JsonObject message, Instant time) {
        String type = message.get("type").getAsString();
        String from = message.get("from").getAsString();
        String to = message.get("to").getAsString();
        long index = message.has("index") ? message.get("index").getAsLong() : 0;
        if (type.equals("MsgApp") && message.has("entries")) {
            int entries = message.getAsJsonArray("entries").size();
            Span span =
                    tracer.spanBuilder("raft append").setStartTimestamp(time).startSpan();
            span.setAttribute("raft.leader", from).setAttribute("raft.follower", to);
            open.put(from + " " + to + " " + (index + entries), span);
        } else if (type.equals("MsgAppResp")) {
            Span span = open.remove(to + " " + from + " " + index);
            if (span != null) {
                span.end(time);
            }
        }
    }
}
