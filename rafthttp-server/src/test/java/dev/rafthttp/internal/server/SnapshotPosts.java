package dev.rafthttp.internal.server;

import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;

/** Builds {@code POST /raft/snapshot} requests. */
final class SnapshotPosts {
    static final Message MESSAGE = snapshot(42).build();

    private SnapshotPosts() {}

    static Message.Builder snapshot(long index) {
        return Frames.message(MessageType.MsgSnap, 1).toBuilder()
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder().setTerm(6).setIndex(index)));
    }

    /** Encodes a body: the length-prefixed message, followed by the snapshot data. */
    static byte[] body(Message message, byte[] snapshotData) {
        byte[] bytes = message.toByteArray();
        return ByteBuffer.allocate(Long.BYTES + bytes.length + snapshotData.length)
                .putLong(bytes.length)
                .put(bytes)
                .put(snapshotData)
                .array();
    }

    static Request withLength(long length) {
        return new Request("POST", Protocol.SNAPSHOT_PATH)
                .with("Content-Type", Protocol.OCTETS)
                .with("Content-Length", Long.toString(length));
    }

    /** Returns the headers of a chunked request, as etcd sends them. */
    static Request chunked() {
        return withLength(0).without("Content-Length").with("Transfer-Encoding", "chunked");
    }

    /** Returns a body captured from etcd. */
    static byte[] golden() {
        return resource("raft-snapshot.bin");
    }

    private static byte[] resource(String name) {
        try (InputStream in = SnapshotPosts.class.getResourceAsStream("/golden/" + name)) {
            return Objects.requireNonNull(in, name).readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
