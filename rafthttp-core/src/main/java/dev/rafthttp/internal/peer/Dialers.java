package dev.rafthttp.internal.peer;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.relay.StreamControl;
import dev.rafthttp.internal.util.Mailbox;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The dialers of a peer's two lanes. Any thread; each method that changes something posts an event to the peer's mailbox. */
public final class Dialers {

    private final Mailbox mailbox;

    /** By the ordinal of their type. */
    private final List<StreamDialer> lanes;

    public Dialers(PeerEnvironment environment, Connector connector, Peer peer) {
        this.mailbox = peer.mailbox();
        this.lanes = Stream.of(StreamType.values())
                .map(type -> new StreamDialer(environment, connector, peer, type))
                .toList();
    }

    /** Begins to dial, unless the coupler decides when. */
    public void start() {
        mailbox.execute(() -> lanes.forEach(StreamDialer::start));
    }

    /** As {@link StreamControl#dial}. The coupler is not called on this thread. */
    public void dial(StreamType type) {
        mailbox.executeLater(lanes.get(type.ordinal())::dial);
    }

    /** Closes a lane's stream that is open or being dialled, and gives up a dial that waits. */
    public void abandon(StreamType type, Throwable cause) {
        mailbox.execute(() -> lanes.get(type.ordinal()).abandon(cause));
    }

    /** Closes the streams that were dialled at a URL, or checked by a name, that is no longer the peer's. */
    public void closeMoved() {
        mailbox.execute(() -> lanes.forEach(StreamDialer::closeIfMoved));
    }

    /**
     * Reopens a stream whose certificates are outdated. Only one lane is renewed at a time, so call this periodically.
     *
     * @param maxDelay bounds a random delay that spreads out the renewals of many peers
     */
    public void renew(Duration maxDelay) {
        mailbox.execute(() -> {
            for (StreamDialer lane : lanes) {
                if (lanes.stream().noneMatch(StreamDialer::isInTransition)) {
                    lane.renewIfOutdated(maxDelay);
                }
            }
        });
    }

    /** Stops dialing and closes the outbound streams gracefully, so that the peer can tell a shutdown from a crash. */
    public CompletableFuture<Void> finish() {
        CompletableFuture<Void> finished = new CompletableFuture<>();
        mailbox.execute(() -> lanes.get(0).finish().runAfterBoth(lanes.get(1).finish(), () -> finished.complete(null)));
        return finished;
    }

    /** Whether the last dial of a lane reached another server than the peer. */
    public boolean isMisdirected() {
        return lanes.stream().anyMatch(StreamDialer::isMisdirected);
    }

    /** Closes the streams, and dials no more. */
    public void close(Throwable cause) {
        mailbox.execute(() -> lanes.forEach(lane -> lane.close(cause)));
    }
}
