package dev.rafthttp.admin.config;

import java.time.Duration;

/** The lifecycle of a sidecar or relay. Must be started once and closed by the same thread. */
public interface Service extends AutoCloseable {
    /**
     * Starts the service.
     *
     * @throws CannotRunException if an external condition prevents it from starting
     */
    void start();

    /**
     * Begins a graceful shutdown: reports not ready and emits the {@code draining} event, but keeps forwarding
     * messages.
     */
    void drain();

    /** Returns whether a Raft node or etcd member is still connected. */
    boolean isAttached();

    /**
     * Returns the shutdown grace period. The period is used twice: first to wait for the node to detach after {@link
     * #drain}, and then to wait for in-flight messages in {@link #close}.
     */
    Duration grace();

    @Override
    void close();
}
