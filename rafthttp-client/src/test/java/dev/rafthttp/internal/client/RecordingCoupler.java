package dev.rafthttp.internal.client;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportHooks;
import dev.rafthttp.spi.PeerListener;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A coupler that records its calls and disables automatic dialing. Thread-safe. */
final class RecordingCoupler implements TransportHooks, PeerListener {
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<Throwable> causes = new CopyOnWriteArrayList<>();
    private volatile Runnable onClosed = () -> {};

    /** Sets an action to run on the notifying thread when a stream closes. */
    void onClosed(Runnable action) {
        onClosed = action;
    }

    @Override
    public boolean isAutoDial(MemberId peer, StreamType type) {
        return false;
    }

    @Override
    public PeerListener forPeer(MemberId id) {
        return this;
    }

    @Override
    public void streamOpened(StreamType type, Direction direction) {
        events.add("opened " + type.label() + " " + direction);
    }

    @Override
    public void streamClosed(StreamType type, Direction direction, Throwable cause) {
        causes.add(cause);
        events.add("closed " + type.label() + " " + direction);
        onClosed.run();
    }

    @Override
    public void dialFailed(StreamType type, RaftTransportException cause) {
        causes.add(cause);
        events.add("refused " + type.label());
    }

    /** Returns the recorded events in order. */
    List<String> events() {
        return events;
    }

    /** Returns the causes of stream closures and failed dials in order. */
    List<Throwable> causes() {
        return causes;
    }
}
