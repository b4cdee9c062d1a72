package dev.rafthttp.sidecarclient;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecarclient.internal.SidecarHttp;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.eclipse.jetty.client.ContentResponse;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/**
 * Sends and reads snapshots with data, at {@code /v1/snapshots}. Keeps a list of those whose end is not known yet.
 * Thread-safe.
 */
final class SidecarSnapshots {
    private static final String PATH = "/v1/snapshots";
    private static final int READ_BYTES = 64 << 10;

    private final SidecarHttp http;

    /** Snapshots that were posted and have not ended. */
    private final Collection<Posted> inFlight = new ConcurrentLinkedQueue<>();

    /**
     * A snapshot that was posted.
     *
     * @param id the ID that it has in events
     */
    private record Posted(String id, MemberId peer) {
        static Posted of(Message message) {
            MemberId peer = new MemberId(message.getTo());
            SnapshotMetadata metadata = message.getSnapshot().getMetadata();
            return new Posted(peer + "-" + name(metadata.getTerm(), metadata.getIndex()), peer);
        }
    }

    SidecarSnapshots(SidecarHttp http) {
        this.http = http;
    }

    /** As {@link SidecarClient#sendSnapshot}. */
    void send(Message message, InputStream snapshotData) throws IOException, InterruptedException {
        post(PATH, message, snapshotData);
    }

    /** As {@link SidecarClient#sendSnapshotFile}. */
    void sendFile(Message message, String name) throws IOException, InterruptedException {
        post(PATH + "?file=" + URLEncoder.encode(name, StandardCharsets.UTF_8), message, InputStream.nullInputStream());
    }

    /** As {@link SidecarClient#setSnapshotRate}. */
    void setRate(long bytesPerSecond) throws IOException, InterruptedException {
        http.put("/v1/snapshot-rate", "{\"bytesPerSecond\":" + bytesPerSecond + "}");
    }

    private void post(String path, Message message, InputStream snapshotData) throws IOException, InterruptedException {
        if (message.getType() != MessageType.MsgSnap) {
            throw new IllegalArgumentException("the message is a " + message.getType() + ", expected a MsgSnap");
        }
        Posted posted = Posted.of(message);
        inFlight.add(posted);
        boolean isToBeTold = false;
        try (snapshotData;
                SidecarPost post = new SidecarPost(http, path, () -> {})) {
            post.open();
            if (write(message, post) && write(snapshotData, post)) {
                post.end();
            } else {
                // Either there is a response, or none will come.
                post.hangUp();
            }
            SidecarPost.Outcome response = post.outcome();
            isToBeTold =
                    response.status() == HttpStatus.ACCEPTED_202 || response.status() == HttpStatus.BAD_GATEWAY_502;
            if (response.status() != HttpStatus.ACCEPTED_202) {
                throw SidecarHttp.refused(response.status(), response.text());
            }
        } finally {
            if (!isToBeTold) {
                inFlight.remove(posted);
            }
        }
    }

    /** False if the post has ended. */
    private static boolean write(Message message, SidecarPost post) {
        FrameBuffer frame = new FrameBuffer();
        new MessageEncoder().encode(message, frame);
        for (@Nullable ByteBuffer piece = frame.next(); piece != null; piece = frame.next()) {
            if (!write(piece, post)) {
                return false;
            }
        }
        return true;
    }

    /** False if the post has ended. */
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
            // The response says why.
            return false;
        }
    }

    /** As {@link SidecarClient#readSnapshot}. */
    InputStream read(long term, long index) throws IOException, InterruptedException {
        return http.get(path(term, index), Map.of());
    }

    /** As {@link SidecarClient#deleteSnapshot}. */
    boolean delete(long term, long index) throws IOException, InterruptedException {
        ContentResponse response = http.ask(HttpMethod.DELETE, path(term, index));
        return switch (response.getStatus()) {
            case HttpStatus.NO_CONTENT_204 -> true;
            case HttpStatus.NOT_FOUND_404 -> false;
            default -> throw SidecarHttp.refused(response.getStatus(), response.getContentAsString());
        };
    }

    private static String path(long term, long index) {
        return PATH + "/" + name(term, index);
    }

    private static String name(long term, long index) {
        return Long.toUnsignedString(term) + "-" + Long.toUnsignedString(index);
    }

    /** To be called when the sidecar has reported the end of a snapshot. */
    void ended(String id) {
        inFlight.stream().filter(each -> each.id().equals(id)).findFirst().ifPresent(inFlight::remove);
    }

    /** Takes the snapshots whose end the sidecar will not report, because it was restarted. Returns their peers. */
    List<MemberId> takeLost() {
        List<Posted> lost = List.copyOf(inFlight);
        return lost.stream().filter(inFlight::remove).map(Posted::peer).toList();
    }
}
