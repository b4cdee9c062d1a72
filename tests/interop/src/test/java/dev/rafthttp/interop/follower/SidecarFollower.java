package dev.rafthttp.interop.follower;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;

/** A follower that communicates through a sidecar process. */
public final class SidecarFollower extends FollowerMember {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final SidecarClient client;
    private final Path snapshotData;

    /**
     * Creates the follower. Call {@link #start} to start it.
     *
     * @param sidecar the URL of the sidecar's node API
     * @param snapshotData the file in which to store the latest snapshot's data
     */
    public SidecarFollower(String name, Founders founders, URI sidecar, Path snapshotData) {
        super(founders.id(name));
        this.snapshotData = snapshotData;
        client = SidecarClient.builder(sidecar, id(), founders.cluster())
                .snapshotHandler(this::save)
                .build(this);
    }

    @Override
    public void start() {
        client.start();
        await("connection to " + client).atMost(TIMEOUT).until(client::isConnected);
    }

    @Override
    void send(Message message) {
        client.send(message);
    }

    private Envelope save(Envelope snapshot, InputStream data, long size) throws IOException {
        // Replace the file atomically, because etcd may resend the snapshot while a test reads the first copy.
        Path partial = Files.createTempFile(snapshotData.getParent(), "snapshot", ".tmp");
        Files.copy(data, partial, StandardCopyOption.REPLACE_EXISTING);
        Files.move(partial, snapshotData, StandardCopyOption.ATOMIC_MOVE);
        return snapshot;
    }

    @Override
    void checkSnapshotData() {
        if (!Files.exists(snapshotData)) {
            throw new IllegalStateException("received a MsgSnap without its data");
        }
    }

    @Override
    public String toString() {
        return super.toString() + ", " + client;
    }

    @Override
    public void close() {
        client.close();
    }
}
