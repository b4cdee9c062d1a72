package dev.rafthttp.interop.follower;

import static org.awaitility.Awaitility.await;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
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
        client = SidecarClient.builder(sidecar, id(), founders.cluster(), this)
                .separateSnapshots((snapshot, bytes) -> process(snapshot))
                .build();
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

    @Override
    void consumeSnapshotData(Message snapshot) {
        SnapshotMetadata metadata = snapshot.getSnapshot().getMetadata();
        try (InputStream data = client.readSnapshot(0, metadata.getTerm(), metadata.getIndex())) {
            // Replace the file atomically, because etcd may resend the snapshot while a test reads the first copy.
            Path partial = snapshotData.resolveSibling(snapshotData.getFileName() + ".tmp");
            Files.copy(data, partial, StandardCopyOption.REPLACE_EXISTING);
            Files.move(partial, snapshotData, StandardCopyOption.ATOMIC_MOVE);
            client.deleteSnapshot(0, metadata.getTerm(), metadata.getIndex());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot save snapshot data to " + snapshotData, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while reading a snapshot", e);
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
