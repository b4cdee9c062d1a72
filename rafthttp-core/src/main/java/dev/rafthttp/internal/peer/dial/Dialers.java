package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.Dialect;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Flusher;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.health.RestartDetector.Sign;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The dialers of a peer's two lanes. Thread-safe: mutating methods post an event to the peer's mailbox. */
public final class Dialers {

    private final Mailbox mailbox;
    private final Connector connector;
    private final RandomGenerator random;

    /** Indexed by {@link StreamType} ordinal. */
    private final List<StreamDialer> lanes;

    public Dialers(PeerEnvironment environment, Connector connector, DialTarget peer) {
        this.connector = connector;
        this.mailbox = peer.mailbox();
        this.random = environment.random();
        this.lanes = Stream.of(StreamType.values())
                .map(type -> new StreamDialer(environment, connector, peer, type))
                .toList();
        peer.restarts().onReturn(this::peerReturned);
        if (peer.dialect() == Dialect.PUSH) {
            // Raft's response may use the other lane, so both are redialed sooner.
            Flusher demand = new Flusher(mailbox, () -> {
                lanes.forEach(StreamDialer::onMessagesDropped);
                return false;
            });
            peer.msgApp().onStreamNeeded(demand::signalLater);
            peer.message().onStreamNeeded(demand::signalLater);
        }
    }

    /** Starts the pending connects and the waiting dials again, because there is a new address to try. */
    public void peerMoved() {
        peerReturned(Sign.MOVED);
    }

    private void peerReturned(Sign sign) {
        // Tell the lanes on this thread, which may be about to deliver a message to which Raft responds at once.
        lanes.forEach(lane -> lane.expectStream(sign));
        mailbox.executeLater(() -> {
            // Even a new dial would wait for the connect of an earlier one, which outlives its timeout.
            if (sign == Sign.MOVED
                    || (sign != Sign.NODE_ACTIVE && lanes.stream().anyMatch(StreamDialer::needsStream))) {
                connector.restartConnects();
            }
            lanes.forEach(lane -> lane.onPeerReturned(sign));
        });
    }

    /** Starts dialing, unless dials are triggered on demand by the application. */
    public void start() {
        mailbox.execute(() -> lanes.forEach(StreamDialer::start));
    }

    /** Implements {@code PeerManager.dial}. Never invokes a listener on the calling thread. */
    public void dial(StreamType type) {
        mailbox.executeLater(lanes.get(type.ordinal())::dial);
    }

    /** Aborts a lane's current dial or stream, and cancels any pending dial request. */
    public void abandon(StreamType type, Throwable cause) {
        mailbox.execute(() -> lanes.get(type.ordinal()).abandon(cause));
    }

    /** Closes the streams whose URL or certificate name the peer no longer has. No effect if nothing has changed. */
    public void closeInvalid() {
        mailbox.execute(() -> lanes.forEach(StreamDialer::closeIfInvalid));
    }

    /**
     * Renews a stream that differs from what it should be. Starts only one lane at a time, so call this periodically.
     *
     * @param maxDelay the upper bound of a random delay, which prevents all peers from renewing at the same time
     */
    public void renew(Duration maxDelay) {
        mailbox.execute(() -> {
            for (StreamDialer lane : lanes) {
                if (lanes.stream().noneMatch(StreamDialer::isInTransition)) {
                    lane.reviewServed();
                    lane.review(random.nextLong(maxDelay.toNanos() + 1));
                }
            }
        });
    }

    /**
     * Stops dialing, writes what is queued for the outbound streams, and closes them gracefully, so that the peer can
     * tell a shutdown from a crash.
     */
    public CompletableFuture<Void> finish() {
        CompletableFuture<Void> finished = new CompletableFuture<>();
        mailbox.execute(() -> lanes.get(0).finish().runAfterBoth(lanes.get(1).finish(), () -> finished.complete(null)));
        return finished;
    }

    /** Returns whether the last dial of either lane reached a server other than the peer. */
    public boolean isMisdirected() {
        return lanes.stream().anyMatch(StreamDialer::isMisdirected);
    }

    /** Closes the streams and stops dialing. */
    public void close(Throwable cause) {
        mailbox.execute(() -> lanes.forEach(lane -> lane.close(cause)));
    }
}
