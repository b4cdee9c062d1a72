package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.client.ContentResponse;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Uploads and downloads snapshot data through {@code /v1/snapshots}. Thread-safe. */
final class SidecarSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(SidecarSnapshots.class);

    private static final String PATH = "/v1/snapshots";
    private static final int READ_BYTES = 64 << 10;

    /**
     * The maximum number of concurrent uploads per peer. It is higher than the sidecar's default of 4 concurrent
     * transfers, but well below the sidecar's connection limit.
     */
    private static final int MAX_UPLOADS_PER_PEER = 8;

    private final SidecarHttp http;

    /** Limits concurrent uploads. Each peer has its own semaphore, so that a slow peer does not delay the others. */
    private final Map<MemberId, Semaphore> posts = new ConcurrentHashMap<>();

    SidecarSnapshots(SidecarHttp http) {
        this.http = http;
    }

    /** Implements {@link SidecarClient#sendSnapshot}. */
    void send(Envelope snapshot, InputStream snapshotData, PendingSnapshots pending)
            throws IOException, InterruptedException {
        send(PATH, snapshot, snapshotData, pending);
    }

    /** Implements {@link SidecarClient#sendSnapshotFile}. */
    void sendFile(Envelope snapshot, String name, PendingSnapshots pending) throws IOException, InterruptedException {
        send(
                PATH + "?file=" + URLEncoder.encode(name, StandardCharsets.UTF_8),
                snapshot,
                InputStream.nullInputStream(),
                pending);
    }

    /** Implements {@link SidecarClient#setSnapshotRate}. */
    void setRate(long bytesPerSecond) throws IOException, InterruptedException {
        http.put("/v1/snapshot-rate", "{\"bytesPerSecond\":" + bytesPerSecond + "}");
    }

    private void send(String path, Envelope snapshot, InputStream snapshotData, PendingSnapshots pending)
            throws IOException, InterruptedException {
        Message message = snapshot.message();
        if (message.getType() != MessageType.MsgSnap) {
            throw new IllegalArgumentException("cannot send " + message.getType() + " as a snapshot");
        }
        boolean hasEvent = false;
        try (snapshotData) {
            if (!pending.add(snapshot)) {
                throw new IOException("cannot send the snapshot: not connected to the sidecar at " + http);
            }
            SidecarPost.Outcome response = postWithPermit(path, snapshot, snapshotData);
            hasEvent = response.status() == HttpStatus.ACCEPTED_202 || response.status() == HttpStatus.BAD_GATEWAY_502;
            if (response.status() != HttpStatus.ACCEPTED_202) {
                throw SidecarHttp.unexpectedStatus(response.status(), response.text());
            }
        } finally {
            if (!hasEvent) {
                pending.fail(snapshot);
            }
        }
    }

    private SidecarPost.Outcome postWithPermit(String path, Envelope snapshot, InputStream snapshotData)
            throws IOException, InterruptedException {
        Semaphore permits = posts.computeIfAbsent(snapshot.peer(), any -> new Semaphore(MAX_UPLOADS_PER_PEER, true));
        permits.acquire();
        try {
            SidecarPost.Outcome response = post(path, snapshot, snapshotData);
            // Only file uploads can be retried, because a stream cannot be replayed. The delay matches the sidecar's
            // Retry-After header.
            while (response.status() == HttpStatus.SERVICE_UNAVAILABLE_503 && !path.equals(PATH)) {
                TimeUnit.SECONDS.sleep(1);
                response = post(path, snapshot, snapshotData);
            }
            return response;
        } finally {
            permits.release();
        }
    }

    private SidecarPost.Outcome post(String path, Envelope snapshot, InputStream snapshotData)
            throws IOException, InterruptedException {
        try (SidecarPost post = new SidecarPost(http, path)) {
            post.open();
            if (post.tryWrite(snapshot) && write(snapshotData, post)) {
                post.end();
            } else {
                // Abort the request. Otherwise, outcome() would block if the sidecar has not responded.
                post.abort();
            }
            return post.outcome();
        }
    }

    /** Copies the data to the request body. Returns false if the request has terminated. */
    private static boolean write(InputStream snapshotData, SidecarPost post) throws IOException {
        byte[] bytes = new byte[READ_BYTES];
        for (int read = snapshotData.read(bytes); read >= 0; read = snapshotData.read(bytes)) {
            if (!write(ByteBuffer.wrap(bytes, 0, read), post)) {
                return false;
            }
        }
        return true;
    }

    private static boolean write(ByteBuffer bytes, SidecarPost post) {
        try {
            post.write(bytes);
            return true;
        } catch (IOException ended) {
            // The caller obtains the cause from outcome().
            return false;
        }
    }

    /** Implements {@link SidecarClient#readSnapshot}. */
    InputStream read(long group, long term, long index) throws IOException, InterruptedException {
        return http.get(path(group, term, index), Map.of());
    }

    /** Implements {@link SidecarClient#deleteSnapshot}. */
    boolean delete(long group, long term, long index) throws IOException, InterruptedException {
        ContentResponse response = http.send(HttpMethod.DELETE, path(group, term, index));
        return switch (response.getStatus()) {
            case HttpStatus.NO_CONTENT_204 -> true;
            case HttpStatus.NOT_FOUND_404 -> false;
            default -> throw SidecarHttp.unexpectedStatus(response.getStatus(), response.getContentAsString());
        };
    }

    /** Drops a snapshot and deletes its data from the sidecar. Used when no handler is configured. */
    void discard(Envelope snapshot, long dataBytes) {
        SnapshotMetadata metadata = snapshot.message().getSnapshot().getMetadata();
        LOG.error(
                "dropped a snapshot from member {} ({} bytes): no SeparateSnapshotHandler is set",
                snapshot.peer(),
                dataBytes);
        try {
            delete(snapshot.group(), metadata.getTerm(), metadata.getIndex());
        } catch (IOException failure) {
            LOG.warn("failed to delete the snapshot data: {}", failure.getMessage());
        } catch (InterruptedException sessionEnded) {
            Thread.currentThread().interrupt();
        }
    }

    private static String path(long group, long term, long index) {
        return PATH + "/" + name(group, term, index);
    }

    private static String name(long group, long term, long index) {
        return (group == Envelope.NO_GROUP ? "" : Long.toUnsignedString(group) + "-") + Long.toUnsignedString(term)
                + "-" + Long.toUnsignedString(index);
    }
}
