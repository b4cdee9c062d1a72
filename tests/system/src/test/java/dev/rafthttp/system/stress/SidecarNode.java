package dev.rafthttp.system.stress;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import dev.rafthttp.system.stress.Scenario.Stall;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A node attached to the sidecar under test. It uses the HTTP API directly, because the client library would reject
 * oversized messages before they reach the sidecar.
 */
final class SidecarNode extends Member {
    private static final String FRAMES = "application/octet-stream";
    private static final String JSON = "application/json";
    private static final int BUFFER_BYTES = 64 << 10;

    /**
     * The maximum total size of the large requests that are sent as JSON. Further requests use binary frames, because
     * JSON is slow to generate and parse.
     */
    private static final long JSON_BYTES = 12 << 20;

    private final URI api;
    private final boolean writesJson;
    private final AtomicLong jsonBytes = new AtomicLong();
    private volatile CompletableFuture<Void> stallEnd = CompletableFuture.completedFuture(null);

    private interface Body {
        void writeTo(OutputStream out) throws IOException;
    }

    SidecarNode(MemberId id, Scenario scenario, URI api) throws IOException {
        super(id, scenario.hubStalls() ? Stall.FREEZE : Stall.NONE);
        this.api = api;
        writesJson = scenario.nodeWritesJson();
        HttpURLConnection request = open("/v1/messages");
        request.setRequestProperty("Accept", scenario.nodeReadsJson() ? JSON : FRAMES);
        OutlineReader reader = new OutlineReader(request.getInputStream(), scenario.nodeReadsJson());
        new Thread(() -> receive(reader), "node-reader").start();
    }

    private void receive(OutlineReader reader) {
        try (reader) {
            while (true) {
                Message outline = reader.next();
                onArrival(new MemberId(outline.getFrom()), outline.getType(), outline.getIndex());
                stallEnd.join();
            }
        } catch (IOException e) {
            // An I/O error is expected when the sidecar is killed at the end of the run. An earlier error still fails
            // the test, because messages stop arriving.
        }
    }

    @Override
    void send(List<Envelope> envelopes) {
        long bytes = envelopes.stream().mapToLong(NodeFrames::size).sum();
        // Send large probes as binary frames, because JSON requests have lower size limits.
        boolean isProbe = envelopes.get(0).message().getIndex() >= FIRST_PROBE_INDEX;
        boolean isJson = writesJson && (bytes < BUFFER_BYTES || (!isProbe && reserveJson(bytes)));
        try {
            JsonObject response = post("/v1/messages", isJson ? JSON : FRAMES, out -> {
                for (Envelope envelope : envelopes) {
                    if (isJson) {
                        out.write(MessageJson.print(envelope).getBytes(UTF_8));
                    } else {
                        writeFrame(envelope, out);
                    }
                }
            });
            if (response.has("reasons")) {
                dropReasons.addAll(response.getAsJsonObject("reasons").keySet());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("failed to post " + bytes + " bytes to the sidecar", e);
        }
    }

    private boolean reserveJson(long bytes) {
        return bytes <= JSON_BYTES && jsonBytes.getAndAdd(bytes) < JSON_BYTES;
    }

    /** Sends the snapshot data inside the message to peers with even IDs, and as separate data to the other peers. */
    @Override
    void sendSnapshot(Envelope snapshot, ByteString data) {
        try {
            if (snapshot.peer().value() % 2 == 0) {
                Message.Builder message = snapshot.message().toBuilder();
                message.getSnapshotBuilder().setData(data);
                Envelope inline = new Envelope(snapshot.peer(), snapshot.group(), message.build());
                post("/v1/messages", FRAMES, out -> writeFrame(inline, out));
            } else {
                post("/v1/snapshots", FRAMES, out -> {
                    writeFrame(snapshot, out);
                    data.writeTo(out);
                });
            }
        } catch (IOException e) {
            // Ignore the error, because the sidecar may reject a snapshot before reading the request body.
        }
    }

    private static void writeFrame(Envelope envelope, OutputStream out) throws IOException {
        Message message = envelope.message();
        out.write(NodeFrames.header(envelope.group(), envelope.peer(), message.getSerializedSize())
                .array());
        message.writeTo(out);
    }

    private JsonObject post(String path, String contentType, Body body) throws IOException {
        HttpURLConnection request = open(path);
        request.setDoOutput(true);
        request.setChunkedStreamingMode(BUFFER_BYTES);
        request.setRequestProperty("Content-Type", contentType);
        try (OutputStream out = new BufferedOutputStream(request.getOutputStream(), BUFFER_BYTES)) {
            body.writeTo(out);
        }
        try (InputStream in = request.getResponseCode() < 400 ? request.getInputStream() : request.getErrorStream()) {
            return JsonParser.parseString(new String(in.readAllBytes(), UTF_8)).getAsJsonObject();
        }
    }

    private HttpURLConnection open(String path) throws IOException {
        return (HttpURLConnection) api.resolve(path).toURL().openConnection();
    }

    @Override
    boolean hasBacklog(MemberId peer) {
        return false;
    }

    @Override
    void beginStall() {
        if (stall != Stall.NONE) {
            stallEnd = new CompletableFuture<>();
        }
    }

    @Override
    void endStall() {
        stallEnd.complete(null);
    }

    /** Unblocks the reader thread, which exits when the sidecar is stopped. */
    @Override
    public void close() {
        endStall();
    }
}
