package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.FrameReader;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** Simulates the member behind a relay. It opens streams to the relay and reads the delivered messages from them. */
final class RelayedRaft implements Raft {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

    private final Consumer<Delivery> delivered;
    private final List<StreamFollower> followers = new ArrayList<>();

    /**
     * Opens both streams through the relay.
     *
     * @param port the relay port that the member dials to reach the peer
     * @param request builds the stream request for each stream kind
     */
    RelayedRaft(int port, Function<StreamKind, Request> request, Ids ids, Consumer<Delivery> delivered)
            throws IOException, InterruptedException {
        this.delivered = delivered;
        for (StreamKind kind : StreamKind.values()) {
            StreamFollower follower = new StreamFollower(
                    port,
                    request.apply(kind),
                    body -> new FrameReader(body, kind, ids.peer(), ids.member()),
                    this::onMessage);
            followers.add(follower);
        }
        for (StreamFollower follower : followers) {
            follower.awaitAttached(START_TIMEOUT);
        }
    }

    /** Records a message. Link heartbeats are ignored because they never reach Raft. */
    private void onMessage(byte[] message) {
        if (message.length > 0) {
            delivered.accept(Delivery.message(message));
        }
    }

    @Override
    public boolean exposesMessages() {
        return true;
    }

    @Override
    public boolean canRemove() {
        return false;
    }

    @Override
    public void removeOther(long term) {
        throw new UnsupportedOperationException("cannot remove a member through a relay");
    }

    @Override
    public void close() throws IOException {
        for (StreamFollower follower : followers) {
            follower.close();
        }
    }
}
