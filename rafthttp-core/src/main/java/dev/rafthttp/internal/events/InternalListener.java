package dev.rafthttp.internal.events;

import dev.rafthttp.spi.PeerListener;

/** A listener that also receives the {@link InternalEvent}s, under the same rules as the others. */
public interface InternalListener extends PeerListener {
    void onEvent(InternalEvent event);
}
