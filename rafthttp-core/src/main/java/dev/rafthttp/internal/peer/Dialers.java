package dev.rafthttp.internal.peer;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.relay.StreamControl;
import dev.rafthttp.internal.util.Mailbox;
import java.time.Duration;
import java.util.List;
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
     * Opens a stream again that began with other certificates than new connections do. Only one at a time, so that the peer always
     * has the other one. To be called again and again.
     *
     * @param within after a random part of this time, so that the streams of many peers are not opened together
     */
    public void renew(Duration within) {
        mailbox.execute(() -> {
            lanes.forEach(StreamDialer::renewServedIfOutdated);
            if (lanes.stream().noneMatch(StreamDialer::isRenewing)) {
                for (StreamDialer lane : lanes) {
                    if (lane.renewIfOutdated(within)) {
                        return;
                    }
                }
            }
        });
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
