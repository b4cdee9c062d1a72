package dev.rafthttp.internal.peer.common;

import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a peer or its Raft node has started, so that its streams are dialed without waiting for the backoff.
 * Each sign counts once per {@link Incarnation}, so streams that cannot open are still redialed with backoff.
 *
 * <p>Thread-safe. A race may report a start twice, which costs at most one dial.
 */
public final class RestartDetector {
    private final Supplier<@Nullable Incarnation> responder;
    private volatile Runnable listener = () -> {};
    private volatile @Nullable Incarnation requester;
    private volatile @Nullable Incarnation active;

    /** @param responder returns the incarnation that the peer stated in its last response */
    public RestartDetector(Supplier<@Nullable Incarnation> responder) {
        this.responder = responder;
    }

    /** Sets the listener, which runs on any thread and must not block. */
    public void onStart(Runnable next) {
        listener = next;
    }

    /** Records the incarnation that sent an authenticated request, or null if it states none, as with etcd. */
    public void requested(@Nullable Incarnation incarnation) {
        if (incarnation != null && !incarnation.equals(requester)) {
            requester = incarnation;
            listener.run();
        }
    }

    /**
     * Records that the peer's node has sent a message. A sidecar keeps its outbound streams when its
     * node is replaced, so it may send no request.
     */
    public void nodeActive() {
        Incarnation current = responder.get();
        if (!Objects.equals(current, active)) {
            active = current;
            listener.run();
        }
    }
}
