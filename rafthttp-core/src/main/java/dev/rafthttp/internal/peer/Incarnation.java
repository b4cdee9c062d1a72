package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.internal.protocol.Protocol;
import java.net.ConnectException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the peer's last known {@link Protocol#INCARNATION}. Each post includes this value, so that the peer rejects
 * posts that were sent before it restarted. Thread-safe.
 */
public final class Incarnation {
    private final Dialect dialect;
    private volatile @Nullable String value;

    Incarnation(Dialect dialect) {
        this.dialect = dialect;
    }

    /**
     * Returns the incarnation, or null if it is unknown. A post without an incarnation is accepted even after a
     * restart.
     */
    public @Nullable String get() {
        // Streams in etcd's dialect do not announce the incarnation, so a stored value would be stale after the peer
        // restarts.
        return dialect == Dialect.PUSH ? value : null;
    }

    public void set(@Nullable String value) {
        this.value = value;
    }

    /**
     * Clears the stored incarnation if the connection was refused, because the peer may be restarting. A restarted peer
     * would reject posts that include its old incarnation.
     */
    public void requestFailed(Throwable failure) {
        if (failure instanceof ConnectException || failure.getCause() instanceof ConnectException) {
            value = null;
        }
    }
}
