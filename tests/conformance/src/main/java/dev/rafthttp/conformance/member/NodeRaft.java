package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.FrameReader;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.Response;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Simulates the Raft node behind a sidecar. It reads delivered messages from {@code GET /v1/messages} and can also send
 * messages through the sidecar.
 */
public final class NodeRaft implements Raft {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

    private final int port;
    private final long other;
    private final Consumer<Delivery> delivered;
    private final StreamFollower follower;

    /** Held while the node is paused. */
    private final Semaphore reading = new Semaphore(1);

    NodeRaft(int port, long other, Consumer<Delivery> delivered) throws IOException, InterruptedException {
        this.port = port;
        this.other = other;
        this.delivered = delivered;
        this.follower = new StreamFollower(
                port,
                new Request("GET", "/v1/messages"),
                body -> new FrameReader(body, StreamKind.MESSAGE, 0, 0),
                this::receive);
        follower.awaitAttached(START_TIMEOUT);
    }

    private void receive(byte[] message) {
        reading.acquireUninterruptibly();
        reading.release();
        delivered.accept(Delivery.message(message));
    }

    /** Stops reading, which forces the implementation to apply backpressure. */
    public void pause() {
        reading.acquireUninterruptibly();
    }

    public void resume() {
        reading.release();
    }

    /** Submits a message for the implementation to send. */
    public void send(byte[] message) throws IOException {
        byte[] frame = Frames.message(message);
        Response response = exchange(
                new Request("POST", "/v1/messages")
                        .with("Content-Type", "application/octet-stream")
                        .with(Request.LENGTH, Integer.toString(frame.length)),
                frame);
        if (response.status() != 200) {
            throw new IOException("failed to send message through the sidecar: " + response);
        }
    }

    private Response exchange(Request request, byte[] body) throws IOException {
        try (HttpConnection connection = HttpConnection.to(port)) {
            connection.send(request);
            connection.write(body);
            return connection.readResponse();
        }
    }

    @Override
    public boolean exposesMessages() {
        return true;
    }

    @Override
    public boolean canRemove() {
        return true;
    }

    @Override
    public void removeOther(long term) throws IOException {
        Response response = exchange(new Request("DELETE", "/v1/peers/" + Long.toHexString(other)), new byte[0]);
        if (response.status() != 204) {
            throw new IOException("failed to remove member: " + response);
        }
    }

    @Override
    public void close() throws IOException {
        follower.close();
    }
}
