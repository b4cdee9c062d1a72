package dev.rafthttp.internal.client;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Relay hooks that record their calls and disable automatic dialing. Thread-safe. */
final class RecordingRelayHooks implements RelayHooks, TransportListener, PeerListener {
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<Throwable> causes = new CopyOnWriteArrayList<>();
    private volatile Runnable onClosed = () -> {};

    /** Sets an action to run on the notifying thread when a stream closes. */
    void onClosed(Runnable action) {
        onClosed = action;
    }

    @Override
    public boolean isAutoDial() {
        return false;
    }

    @Override
    public PeerListener forPeer(MemberId id) {
        return this;
    }

    @Override
    public void onEvent(PeerEvent event) {
        if (event instanceof PeerEvent.StreamOpened stream) {
            events.add("opened " + stream.type().label() + " " + stream.direction());
        } else if (event instanceof PeerEvent.StreamClosed stream) {
            causes.add(stream.cause());
            events.add("closed " + stream.type().label() + " " + stream.direction());
            onClosed.run();
        } else if (event instanceof PeerEvent.DialFailed dial) {
            causes.add(dial.cause());
            events.add("refused " + dial.type().label());
        }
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
