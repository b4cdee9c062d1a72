package dev.rafthttp.sidecarclient;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.Envelope;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.sidecarclient.internal.NodeFrameEncoder;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes a session's outbox to the sidecar. Each of the two write loops runs on its own thread until interrupted. */
final class MessageWriter {
    static final String PATH = "/v1/messages";

    /** The target batch size in bytes, chosen so that a batch usually fits in one 64 KiB write. */
    private static final int BATCH_BYTES = 60 << 10;

    private final RateLimitedLogger snapshotLog = new RateLimitedLogger(MessageWriter.class);
    private final SidecarHttp http;
    private final Outbox outbox;

    MessageWriter(SidecarHttp http, Outbox outbox) {
        this.http = http;
        this.outbox = outbox;
    }

    /** Writes all messages except large snapshots to the session's streaming request. */
    void writeMessages(SidecarPost post) throws IOException, InterruptedException {
        NodeFrameEncoder frames = new NodeFrameEncoder();
        while (true) {
            write(outbox.takeBatch(BATCH_BYTES), frames, post);
        }
    }

    private static void write(Outbox.Batch batch, NodeFrameEncoder frames, SidecarPost post) throws IOException {
        for (Outbox.Overflow overflow : batch.overflows()) {
            post.write(NodeFrames.overflow(overflow.group(), overflow.member()));
        }
        batch.messages().forEach(frames::add);
        for (@Nullable ByteBuffer chunk = frames.next(); chunk != null; chunk = frames.next()) {
            post.write(chunk);
        }
        frames.clear();
    }

    /** Posts each large snapshot in a separate request so that it does not delay heartbeats. */
    void writeLargeSnapshots() throws InterruptedException {
        while (true) {
            post(outbox.takeLargeSnapshot());
        }
    }

    private void post(Envelope snapshot) throws InterruptedException {
        try (SidecarPost post = new SidecarPost(http, PATH)) {
            post.open();
            if (post.tryWrite(snapshot)) {
                post.end();
            } else {
                post.abort();
            }
            SidecarPost.Outcome response = post.outcome();
            // Once the sidecar has read the snapshot, it reports the result in an event.
            if (messagesRead(response.text()) != 1) {
                throw SidecarHttp.unexpectedStatus(response.status(), response.text());
            }
        } catch (IOException failure) {
            snapshotLog.warn("snapshot to peer {} failed: {}", snapshot.peer(), failure.getMessage());
            outbox.snapshots().fail(snapshot);
        }
    }

    private static long messagesRead(String response) {
        try {
            JsonObject counts = JsonParser.parseString(response).getAsJsonObject();
            return Stream.of("accepted", "dropped")
                    .filter(counts::has)
                    .mapToLong(name -> counts.get(name).getAsLong())
                    .sum();
        } catch (RuntimeException malformed) {
            // Treat a malformed response as a failure. The caller logs the response body.
            return 0;
        }
    }
}
