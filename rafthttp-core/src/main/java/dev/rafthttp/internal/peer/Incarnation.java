package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.internal.protocol.Protocol;
import java.net.ConnectException;
import org.jspecify.annotations.Nullable;

/**
 * The peer's last known {@link Protocol#INCARNATION}. Posts carry it, so that a restarted peer rejects them.
 * Thread-safe.
 */
public final class Incarnation {
    private final Dialect dialect;
    private volatile @Nullable String value;

    Incarnation(Dialect dialect) {
        this.dialect = dialect;
    }

    /** Returns the incarnation, or null if it is unknown. Any incarnation accepts a post without this value. */
    public @Nullable String get() {
        // Streams in etcd's dialect do not announce the incarnation, so it would be stale after every restart.
        return dialect == Dialect.PUSH ? value : null;
    }

    public void set(@Nullable String value) {
        this.value = value;
    }

    /**
     * Forgets the incarnation if nothing listens at the peer's URL. Otherwise the next process would reject the first
     * posts.
     */
    public void requestFailed(Throwable failure) {
        if (failure instanceof ConnectException || failure.getCause() instanceof ConnectException) {
            value = null;
        }
    }
}
